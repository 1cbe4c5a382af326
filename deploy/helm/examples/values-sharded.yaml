# Two exporters in one release share a large cluster: one monitors the topics and
# groups of payments, and the other the rest.
image:
  repository: registry.example/lso-exporter

config:
  # Omits the offsets and lags of healthy partitions, and keeps their totals per topic.
  granularity: compact
  kafka:
    brokers: [kafka-1:9092, kafka-2:9092, kafka-3:9092]
  # Only one instance needs to audit the cluster.
  collectors:
    audit: false

instances:
  payments:
    config:
      # __consumer_offsets shows offset commits that wait for a transaction.
      topics: {include: "payments\\..*|__consumer_offsets"}
      groups: {include: "payments-.*"}
  rest:
    config:
      topics: {exclude: "payments\\..*"}
      groups: {exclude: "payments-.*"}
      collectors:
        audit: true
        # A filter turns this off. One instance needs it, and then alerts on every producer.
        txnlog: true
    resources:
      limits:
        memory: 512Mi

monitor:
  kind: PodMonitor
rules:
  enabled: true
