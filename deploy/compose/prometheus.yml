global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files:
  - ../prometheus/lso-exporter.rules.yml # resolves in the checkout and in the container
alerting:
  alertmanagers:
    - static_configs:
        - targets: ["alertmanager:9093"]
scrape_configs:
  - job_name: lso-exporter
    honor_labels: true
    static_configs:
      - targets: ["demo:10308"]
