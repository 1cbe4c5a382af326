# Receivers for the routes of docs/alertmanager.yml. They replace its two example receivers.
# Delete the services that you do not use, and put in your keys and addresses.
# Any of the four works in either receiver.
templates:
  - lso-exporter.tmpl # relative to the configuration file

receivers:
  - name: nobody

  - name: kafka-pager
    pagerduty_configs:
      - routing_key: INTEGRATION_KEY
        description: '{{ template "lso-exporter.title" . }}'
        severity: '{{ or .CommonLabels.severity "critical" }}'
        # By default, these two list every alert. Above 512 KB, Alertmanager drops all details.
        details:
          # Keep the heading. Without it the text can be a YAML mapping, whose values
          # Alertmanager 0.31 expands as templates again, including the names from Kafka.
          firing: |-
            Alerts of lso-exporter

            {{ template "lso-exporter.text" . }}
          resolved: ''
    opsgenie_configs: # for Jira Service Management, also set api_url
      - api_key: API_KEY
        message: '{{ template "lso-exporter.title" . }}'
        description: '{{ template "lso-exporter.text" . }}'
        priority: '{{ if eq .CommonLabels.severity "warning" }}P3{{ else }}P1{{ end }}'

  - name: kafka-tickets
    slack_configs:
      - api_url: https://slack.example/WEBHOOK
        send_resolved: true
        title: '{{ template "lso-exporter.title" . }}'
        fallback: '{{ template "lso-exporter.title" . }}'
        text: '{{ template "lso-exporter.text" . }}'
        mrkdwn_in: [pretext] # not the text, whose names and commands contain _ and *
    email_configs:
      - to: kafka-team@example.com
        from: alertmanager@example.com
        smarthost: mail.example:587
        send_resolved: true
        headers:
          Subject: '{{ template "lso-exporter.title" . }}'
        text: '{{ template "lso-exporter.text" . }}'
        html: '' # the default lists every alert
