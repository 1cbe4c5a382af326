# An example for Alertmanager, to be merged into its configuration: how alerts of
# lso-exporter are routed, and which of them silences which. docs/reference/alerts.md lists
# the alerts. Replace the receivers by your own.
route:
  receiver: nobody
  routes:
    - matchers: [alertname =~ "Kafka(LSO|Transaction|Producers|Coordinator|Group).*|LSOExporter.*"]
      receiver: kafka-tickets
      # One message for all that happens to one topic, or to one exporter: a
      # transaction that hangs often does so in several partitions.
      group_by: [cluster, topic, instance]
      group_wait: 30s       # so that a cause is there before its consequences are told
      group_interval: 5m
      repeat_interval: 12h
      routes:
        - matchers: [severity = "critical"]
          receiver: kafka-pager
          repeat_interval: 2h

inhibit_rules:
  # Nobody watches the cluster: that one exporter of it is down is no news.
  - source_matchers: [alertname = "LSOExporterDown"]
    target_matchers: [alertname = "LSOExporterTargetDown"]
    equal: [cluster]

  # Nothing of the cluster is read: that not everything is says no more.
  - source_matchers: [alertname = "LSOExporterBlind"]
    target_matchers: [alertname = "LSOExporterIncomplete"]
    equal: [cluster]

  # What an exporter lacks a right for, or a login, or does not read as it is
  # frozen, it misses.
  - source_matchers: [alertname =~ "LSOExporterUnauthorized|LSOExporterAuthenticationFailed|LSOExporterStale"]
    target_matchers: [alertname = "LSOExporterIncomplete"]
    equal: [cluster, job, instance]

  # The transaction is known and has its own runbook: that it holds the partition
  # says no more.
  - source_matchers: [alertname =~ "KafkaTransaction.*"]
    target_matchers: [alertname = "KafkaLSOStalled"]
    equal: [cluster, topic, partition]

  # A group that is blocked waits for a partition of the topic. Its consumers can
  # do nothing about it.
  - source_matchers: [alertname =~ "KafkaTransaction.*|KafkaLSOStalled"]
    target_matchers: [alertname = "KafkaGroupBlockedByTransaction"]
    equal: [cluster, topic]

  # A group that has stopped, or that lost records, falls behind.
  - source_matchers: [alertname =~ "KafkaGroupStopped|KafkaGroupCommitsLost"]
    target_matchers: [alertname =~ "KafkaGroupLSOLag.*"]
    equal: [cluster, group, topic]

  # Late and far behind is one thing.
  - source_matchers: [alertname = "KafkaGroupLSOLagSeconds"]
    target_matchers: [alertname = "KafkaGroupLSOLagOffsets"]
    equal: [cluster, group, topic]

receivers:
  - name: nobody
  - name: kafka-tickets
    webhook_configs:
      - url: http://127.0.0.1:9095/tickets
  - name: kafka-pager
    webhook_configs:
      - url: http://127.0.0.1:9095/pager
