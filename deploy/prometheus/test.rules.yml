# Sends one page and one ticket along the real route, and writes nothing to Kafka.
# Add this file to rule_files, and remove it when both have arrived. With the chart, set rules.test.
groups:
  - name: lso-exporter-test
    rules:
      - alert: LSOExporterTestPage
        expr: max(lso_exporter_last_sweep_success)
        labels: {severity: critical}
        annotations: &text
          summary: Test of lso-exporter's notifications
          next_step: '{{ if $value }}Nothing. The exporter reads Kafka, and its alerts reach you.{{ else }}Read the log of the exporter. Its alerts reach you, but its last sweep of Kafka was incomplete.{{ end }}'
      - alert: LSOExporterTestTicket
        expr: max(lso_exporter_last_sweep_success)
        labels: {severity: warning}
        annotations: *text
