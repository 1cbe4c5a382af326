# Plain alerts on the ordinary metrics, to use instead of lso-exporter.rules.yml. They work with the
# default granularity and with compact, also in sidecars. docs/guides/other-monitoring.md says what they give up.
groups:
  - name: lso-exporter-plain
    rules:
      - alert: KafkaLSOStalled
        expr: max by (cluster, topic) (kafka_partition_lso_stalled_seconds or kafka_topic_max_lso_stalled_seconds) > 540
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: An open transaction has blocked {{ $labels.topic }} for ten minutes
          next_step: Run lso-exporter diagnose. Do not abort the transaction before that, because an abort can lose records.

      - alert: KafkaTransactionHanging
        expr: group by (cluster, topic, partition) (kafka_partition_blocking_transaction_info{verdict=~"hanging|ownerless"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No timeout will end the transaction that blocks {{ $labels.topic }}-{{ $labels.partition }}
          next_step: An abort or a restart of its producer can lose committed records. Run lso-exporter diagnose.

      - alert: KafkaGroupStopped
        expr: group by (cluster, group, topic) (kafka_group_topic_state{state=~"stopped|lost"} or kafka_group_partition_state{state=~"stopped|lost"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Group {{ $labels.group }} does not read its records on {{ $labels.topic }}

      - alert: KafkaGroupLSOLagSeconds
        expr: max by (cluster, group, topic) (kafka_group_topic_max_lso_lag_seconds or kafka_group_partition_lso_lag_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Group {{ $labels.group }} is over ten minutes behind on {{ $labels.topic }}

      - alert: KafkaCoordinatorOrPartitionDown
        expr: group by (cluster) (kafka_fault_partitions)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Applications wait for partitions that Kafka does not serve
          next_step: Restore the brokers.

      - alert: LSOExporterBlind
        # A cluster without topics is no error. "group" gives the value 1, for conditions such as "above 0".
        expr: |
          group by (cluster) (
            max by (cluster) (lso_exporter_partitions_read) == 0
            and (max by (cluster) (lso_exporter_last_sweep_success) == 0 or max by (cluster) (lso_exporter_selection_empty))
          )
          or absent(lso_exporter_partitions_read)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No exporter reads Kafka, so no other alert can fire
