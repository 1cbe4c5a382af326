apiVersion: 1
providers:
  - name: lso-exporter
    type: file
    options: {path: /etc/dashboards}
