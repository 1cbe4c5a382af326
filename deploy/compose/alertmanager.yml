# Alerts appear only in the web UI. docs/alertmanager.yml has production routing.
route:
  receiver: none
  group_by: [alertname]
receivers:
  - name: none
