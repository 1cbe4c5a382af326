# A Prometheus configuration for one exporter or demo on localhost.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [lso-exporter.rules.yml]
scrape_configs:
  - job_name: lso-exporter
    honor_labels: true # without it, pages can be lost
    static_configs:
      - targets: ["localhost:10308"]
