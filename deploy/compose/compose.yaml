# The demo with Prometheus, Alertmanager and Grafana. Run `docker compose up` in
# this directory and open http://localhost:3000. Nothing requires authentication,
# so all ports are published on loopback only.
name: lso-exporter-demo

services:
  demo:
    build:
      context: ../..
      dockerfile_inline: |
        FROM golang:1.27 AS build
        WORKDIR /src
        COPY . .
        RUN CGO_ENABLED=0 go build -buildvcs=false -o /lso-exporter ./cmd/lso-exporter
        FROM scratch
        COPY --from=build /lso-exporter /lso-exporter
        USER 65532:65532
        ENTRYPOINT ["/lso-exporter"]
    command: [demo, "--web.listen-address=:10308"]
    ports: ["127.0.0.1:10308:10308"]

  prometheus:
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/lso-exporter.rules.yml:/etc/prometheus/lso-exporter.rules.yml:ro

  alertmanager:
    image: prom/alertmanager:v0.28.1
    ports: ["127.0.0.1:9093:9093"]
    volumes:
      - ./alertmanager.yml:/etc/alertmanager/alertmanager.yml:ro

  grafana:
    image: grafana/grafana:12.1.0
    ports: ["127.0.0.1:3000:3000"]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/dashboards/lso-exporter.json
    volumes:
      - ./grafana-datasource.yml:/etc/grafana/provisioning/datasources/prometheus.yml:ro
      - ./grafana-dashboards.yml:/etc/grafana/provisioning/dashboards/lso-exporter.yml:ro
      - ../../dashboards:/etc/dashboards:ro
