# OAUTHBEARER with client credentials.
#
#   kubectl create secret generic lso-exporter --from-literal=client-secret=...
#   helm install lso-exporter ../lso-exporter -f values-oauthbearer.yaml
image:
  repository: registry.example/lso-exporter

config:
  # Omits the offsets and lags of healthy partitions, and keeps their totals per topic.
  granularity: compact
  kafka:
    brokers: [kafka.example:9093]
    tls:
      enabled: true   # verified with the image's CA certificates
    sasl:
      mechanism: OAUTHBEARER
      oauth:
        token_url: https://login.example/realms/kafka/protocol/openid-connect/token
        client_id: lso-exporter
        client_secret: file:/etc/lso-exporter/secrets/client/client-secret

secrets:
  client:
    existingSecret: lso-exporter

monitor:
  kind: ServiceMonitor
