# Alert rules of lso-exporter, printed by "lso-exporter rules". The thresholds are
# those of the section "alerts" of its configuration; docs/alerts.md explains them.
groups:
  - name: lso-exporter-partitions
    rules:
      - alert: KafkaLSOStalled
        expr: |
          # As the exporter has seen it.
          max by (cluster, topic, partition) (
            kafka_partition_lso_stalled_seconds
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          ) > 600
          or
          # By the transaction's age, which needs no memory. One that the producer's own
          # timestamps tell counts only when the exporter has seen the stall for a tenth of the time.
          (
            max by (cluster, topic, partition) (
              kafka_partition_blocking_transaction_age_seconds
              and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
            ) > 600
            unless
            (
              max by (cluster, topic, partition) (
                kafka_partition_blocking_transaction_info{age_source="producer_timestamp"}
                and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
              )
              unless
              max by (cluster, topic, partition) (
                kafka_partition_lso_stalled_seconds
                and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
              ) > 60
            )
          )
          or
          # From Prometheus' own history, whatever the exporter remembers: what lay below the
          # high watermark 10m ago is not stable yet, and the log was not truncated meanwhile.
          600 + 0 * (
            max by (cluster, topic, partition) (
              kafka_partition_last_stable_offset
              and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
            ) < max by (cluster, topic, partition) (last_over_time(kafka_partition_high_watermark[5m] offset 10m))
            and
            max by (cluster, topic, partition) (
              kafka_partition_last_stable_offset
              and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
            ) >= max by (cluster, topic, partition) (last_over_time(kafka_partition_last_stable_offset[5m] offset 10m))
          )
        keep_firing_for: 4m30s
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ . }}{{ else }}not known{{ end }}{{ end }}{{ else }}none known{{ end }}'
          description: 'A transaction that has not ended holds the last stable offset. read_committed consumers read nothing that lies behind it, and compaction stops there. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}It is {{ with .Labels.transactional_id }}that of transactional id {{ . }}{{ else }}one whose transactional id is not known{{ end }}: verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer id {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}Which one, is not known.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}not known{{ end }}'
          next_step: 'By the verdict: ongoing, ask who owns the transactional id whether it is meant to take so long; another one, follow its runbook; not known, run lso-exporter diagnose, or look which right the exporter lacks.'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/lso-stalled.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: the last stable offset has stood still for {{ $value | humanizeDuration }}'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ . }}{{ else }}not known{{ end }}{{ else }}not known{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ . }}{{ else }}not known{{ end }}{{ else }}not known{{ end }}'
      - alert: KafkaTransactionHanging
        expr: |
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict="hanging"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ . }}{{ else }}not known{{ end }}{{ end }}{{ else }}none known{{ end }}'
          description: 'The transaction is open in the partition and over, or elsewhere, for its coordinator. No timeout ends it. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}It is {{ with .Labels.transactional_id }}that of transactional id {{ . }}{{ else }}one whose transactional id is not known{{ end }}: verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer id {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}Which one, is not known.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}not known{{ end }}'
          next_step: Stop the application that uses the transactional id, read with read_uncommitted what would be lost, then abort the transaction in this partition by hand.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/hanging-transaction.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: a hanging transaction holds the last stable offset'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ . }}{{ else }}not known{{ end }}{{ else }}not known{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ . }}{{ else }}not known{{ end }}{{ else }}not known{{ end }}'
      - alert: KafkaTransactionOwnerless
        expr: |
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict="ownerless"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ . }}{{ else }}not known{{ end }}{{ end }}{{ else }}none known{{ end }}'
          description: 'The transaction is open in the partition, and no coordinator knows its producer id. No timeout ends it. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}It is {{ with .Labels.transactional_id }}that of transactional id {{ . }}{{ else }}one whose transactional id is not known{{ end }}: verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer id {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}Which one, is not known.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}not known{{ end }}'
          next_step: Find out from the records, with read_uncommitted, which application wrote them; then abort the transaction in this partition by hand.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/ownerless-transaction.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: a transaction that no coordinator knows holds the last stable offset'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ . }}{{ else }}not known{{ end }}{{ else }}not known{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ . }}{{ else }}not known{{ end }}{{ else }}not known{{ end }}'
      - alert: KafkaTransactionOverdue
        expr: |
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict="overdue"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
        for: 1m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ . }}{{ else }}not known{{ end }}{{ end }}{{ else }}none known{{ end }}'
          description: 'The transaction''s timeout is over and its coordinator has not aborted it: most often it cannot write to __transaction_state. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}It is {{ with .Labels.transactional_id }}that of transactional id {{ . }}{{ else }}one whose transactional id is not known{{ end }}: verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer id {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}Which one, is not known.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}not known{{ end }}'
          next_step: Look at the coordinator, and at the in-sync replicas of __transaction_state. Once it can write there, it aborts the transaction by itself.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/overdue-transaction.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: a transaction past its deadline holds the last stable offset'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ . }}{{ else }}not known{{ end }}{{ else }}not known{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ . }}{{ else }}not known{{ end }}{{ else }}not known{{ end }}'
      - alert: KafkaTransactionCompleting
        expr: |
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict="completing"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
        for: 1m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ . }}{{ else }}not known{{ end }}{{ end }}{{ else }}none known{{ end }}'
          description: 'The transaction was committed or aborted, and its end marker is not written to the partition, or not replicated. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}It is {{ with .Labels.transactional_id }}that of transactional id {{ . }}{{ else }}one whose transactional id is not known{{ end }}: verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer id {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}Which one, is not known.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}not known{{ end }}'
          next_step: Look at the in-sync replicas of the partition against min.insync.replicas, and at followers that have stopped fetching.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/completing-too-long.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: the end of a transaction does not arrive'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ . }}{{ else }}not known{{ end }}{{ else }}not known{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ . }}{{ else }}not known{{ end }}{{ else }}not known{{ end }}'
  - name: lso-exporter-coordinators
    rules:
      - alert: KafkaCoordinatorCompleting
        expr: |
          max by (cluster, broker) (
            kafka_transactions_max_completing_seconds
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          ) > 300
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: 'The coordinator has decided a transaction and does not get it completed. Its transactional id cannot begin the next one until it is. Partitions may be held or not: a coordinator can be stuck when all end markers are written.'
          next_step: 'List what the coordinator completes (kafka-transactions.sh list), and describe it: partitions that are named lack the end marker; if none is, restart the coordinator.'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/coordinator-completing.md
          summary: 'Broker {{ $labels.broker }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: a transaction has been completing for {{ $value | humanizeDuration }}'
  - name: lso-exporter-groups
    rules:
      - alert: KafkaGroupBlockedByTransaction
        expr: |
          max by (cluster, group, topic) (
            kafka_group_topic_state{state="blocked"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
          and on (cluster, topic)
          (
            # As the exporter has seen it.
            max by (cluster, topic, partition) (
              kafka_partition_lso_stalled_seconds
              and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
            ) > 300
            or
            # By the transaction's age, which needs no memory. One that the producer's own
            # timestamps tell counts only when the exporter has seen the stall for a tenth of the time.
            (
              max by (cluster, topic, partition) (
                kafka_partition_blocking_transaction_age_seconds
                and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
              ) > 300
              unless
              (
                max by (cluster, topic, partition) (
                  kafka_partition_blocking_transaction_info{age_source="producer_timestamp"}
                  and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                )
                unless
                max by (cluster, topic, partition) (
                  kafka_partition_lso_stalled_seconds
                  and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                ) > 30
              )
            )
            or
            # From Prometheus' own history, whatever the exporter remembers: what lay below the
            # high watermark 5m ago is not stable yet, and the log was not truncated meanwhile.
            300 + 0 * (
              max by (cluster, topic, partition) (
                kafka_partition_last_stable_offset
                and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
              ) < max by (cluster, topic, partition) (last_over_time(kafka_partition_high_watermark[5m] offset 5m))
              and
              max by (cluster, topic, partition) (
                kafka_partition_last_stable_offset
                and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
              ) >= max by (cluster, topic, partition) (last_over_time(kafka_partition_last_stable_offset[5m] offset 5m))
            )
          )
        keep_firing_for: 4m
        labels:
          severity: warning
        annotations:
          description: The group has read all that can be read under read_committed, and waits for a transaction of somebody else. Restarting the consumers changes nothing.
          next_step: 'Leave the consumers alone, and look at the transaction: transactional_id, verdict, and its own alert.'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-blocked.md
          summary: Group {{ $labels.group }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} is held back by a transaction
          transactional_id: '{{ with printf `topk(5, max by (transactional_id, verdict) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) and on (cluster, topic, partition) kafka_group_partition_blocked_seconds{cluster=%q, group=%q, topic=%q} or kafka_partition_blocking_transaction_info{cluster=%q, topic=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) unless on (cluster, topic) kafka_group_partition_blocked_seconds{cluster=%q, group=%q, topic=%q} ))` $labels.cluster $labels.topic $labels.cluster $labels.group $labels.topic $labels.cluster $labels.topic $labels.cluster $labels.group $labels.topic | query }}{{ range $i, $sample := sortByLabel `transactional_id` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.transactional_id }}{{ . }}{{ else }}not known{{ end }}{{ end }}{{ else }}not known{{ end }}'
          verdict: '{{ with printf `topk(5, max by (transactional_id, verdict) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) and on (cluster, topic, partition) kafka_group_partition_blocked_seconds{cluster=%q, group=%q, topic=%q} or kafka_partition_blocking_transaction_info{cluster=%q, topic=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) unless on (cluster, topic) kafka_group_partition_blocked_seconds{cluster=%q, group=%q, topic=%q} ))` $labels.cluster $labels.topic $labels.cluster $labels.group $labels.topic $labels.cluster $labels.topic $labels.cluster $labels.group $labels.topic | query }}{{ range $i, $sample := sortByLabel `verdict` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.verdict }}{{ . }}{{ else }}not known{{ end }}{{ end }}{{ else }}not known{{ end }}'
      - alert: KafkaGroupLSOLagOffsets
        expr: |
          (
            sum by (cluster, group, topic) (
              (
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_lso_lag
                  and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                ) > 1
                or
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_lso_lag
                  and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                )
                and
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_readable_lag
                  and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                ) > 0
              )
              unless
              max by (cluster, group, topic, partition) (
                kafka_group_partition_readable_lag
                and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
              ) == 0
            )
            or
            max by (cluster, group, topic) (
              kafka_group_topic_lso_lag
              and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
            )
            unless
            max by (cluster, group, topic) (
              kafka_group_topic_state{state="caught_up"}
              and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
            )
            unless on (cluster, group, topic)
            kafka_group_partition_committed_offset
          ) > 100000
          unless
          (
            count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_unassigned))
            == count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset))
          )
          unless
          max by (cluster, group, topic) (
            kafka_group_topic_state{state="inactive"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
        for: 5m
        keep_firing_for: 4m
        labels:
          objective: .* 100000 10m
          severity: warning
        annotations:
          description: 'The records can be read under read_committed, and the group has not committed them. No transaction holds them back: the group is slow, or it stands still.'
          next_step: Compare the group's state and members with what should be; see whether its commits move, then what the consumers spend their time on.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-lag.md
          summary: Group {{ $labels.group }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} is {{ $value }} offsets behind the last stable offset; its objective is 100000
      - alert: KafkaGroupLSOLagSeconds
        expr: |
          (
            max by (cluster, group, topic) (
              max by (cluster, group, topic, partition) (
                kafka_group_partition_lso_lag_seconds
                and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
              )
              and
              (
                (
                  max by (cluster, group, topic, partition) (
                    kafka_group_partition_lso_lag
                    and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                  ) > 1
                  or
                  max by (cluster, group, topic, partition) (
                    kafka_group_partition_lso_lag
                    and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                  )
                  and
                  max by (cluster, group, topic, partition) (
                    kafka_group_partition_readable_lag
                    and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                  ) > 0
                )
                unless
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_readable_lag
                  and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                ) == 0
              )
            )
            or
            max by (cluster, group, topic) (
              kafka_group_topic_max_lso_lag_seconds
              and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
            )
            and
            max by (cluster, group, topic) (
              kafka_group_topic_state{state=~"consuming|stopped"}
              and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
            )
            unless on (cluster, group, topic)
            kafka_group_partition_committed_offset
          ) > 600
          unless
          (
            count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_unassigned))
            == count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset))
          )
          unless
          max by (cluster, group, topic) (
            kafka_group_topic_state{state="inactive"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
        for: 5m
        keep_firing_for: 4m30s
        labels:
          objective: .* 100000 10m
          severity: warning
        annotations:
          description: 'The records can be read under read_committed, and the group has not committed them. No transaction holds them back: the group is slow, or it stands still.'
          next_step: Compare the group's state and members with what should be; see whether its commits move, then what the consumers spend their time on.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-lag.md
          summary: Group {{ $labels.group }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} is {{ $value | humanizeDuration }} behind the last stable offset; its objective is 10m
      - alert: KafkaGroupStopped
        expr: |
          # It has members, a record to read, and does not move. Topics that it has left do not count.
          max by (cluster, group, topic) (
            kafka_group_topic_state{state="stopped"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
          unless
          (
            count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_unassigned))
            == count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset))
          )
          or
          # It has no members any more, and something to read. Groups that were abandoned long
          # ago do not count.
          max by (cluster, group, topic) (
            kafka_group_topic_state{state="inactive"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
          and
          (
            sum by (cluster, group, topic) (
              (
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_lso_lag
                  and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                ) > 1
                or
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_lso_lag
                  and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                )
                and
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_readable_lag
                  and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
                ) > 0
              )
              unless
              max by (cluster, group, topic, partition) (
                kafka_group_partition_readable_lag
                and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
              ) == 0
            )
            or
            max by (cluster, group, topic) (
              kafka_group_topic_lso_lag
              and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
            )
            unless
            max by (cluster, group, topic) (
              kafka_group_topic_state{state="caught_up"}
              and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
            )
            unless on (cluster, group, topic)
            kafka_group_partition_committed_offset
          )
          and on (cluster, group)
          (
            max_over_time((max by (cluster, group) (kafka_group_members))[1d:10m]) > 0
            or
            max by (cluster, group) (max_over_time(kafka_group_members[15m])) > 0
            or
            max by (cluster, group) (
              max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset)
              > max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset offset 1h)
            )
            or
            max by (cluster, group) (
              max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset)
              > max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset offset 1d)
            )
          )
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          description: 'Records can be read under read_committed, and the group''s commits do not move. No transaction holds it back. Members: {{ with printf `max by (group) ( kafka_group_members{cluster=%q, group=%q} and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150) )` $labels.cluster $labels.group | query }}{{ first . | value }}{{ else }}not known{{ end }}.'
          next_step: 'Without members: find out why its application does not run. With members: look into their logs for what they do between polls.'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-stopped.md
          summary: Group {{ $labels.group }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has stopped, with records to read
      - alert: KafkaGroupOffsetCommitPending
        expr: |
          max by (cluster, group, topic, partition) (
            kafka_group_partition_pending_offset_commit_seconds
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          ) > 300
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: The group has committed an offset in a transaction that has not ended. Consumers that require stable offsets cannot start on this partition. The partition of __consumer_offsets that keeps the group's commits is held by the same transaction.
          next_step: Find the transaction that holds a partition of __consumer_offsets, and treat it by its verdict.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/pending-offset-commits.md
          summary: 'Group {{ $labels.group }} on {{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: an offset commit has been pending for {{ $value | humanizeDuration }}'
      - alert: KafkaGroupCommitsAhead
        expr: |
          max by (cluster, group, topic) (
            kafka_group_topic_state{state="ahead"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: 'The offsets do not exist on this topic: it was created anew or truncated, or the commits are of another cluster. The group will skip what is written up to them, or start over, by auto.offset.reset.'
          next_step: Find out which happened, from the offset regressions and the topic's id, before the consumers are restarted.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/commits-ahead.md
          summary: Group {{ $labels.group }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has committed offsets above the high watermark
      - alert: KafkaGroupCommitsLost
        expr: |
          max by (cluster, group, topic) (
            kafka_group_topic_state{state="lost"}
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          )
          and on (cluster, group)
          (
            max_over_time((max by (cluster, group) (kafka_group_members))[1d:10m]) > 0
            or
            max by (cluster, group) (max_over_time(kafka_group_members[15m])) > 0
            or
            max by (cluster, group) (
              max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset)
              > max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset offset 1h)
            )
            or
            max by (cluster, group) (
              max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset)
              > max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset offset 1d)
            )
          )
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          description: 'The group''s commit lies below the log start and does not move: retention or DeleteRecords was faster than the group.'
          next_step: Get the group to run, or lengthen retention.ms before more is lost; what is lost comes back from the source only.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/commits-lost.md
          summary: 'Group {{ $labels.group }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: records were removed before it read them'
  - name: lso-exporter-exporter
    rules:
      - alert: LSOExporterDown
        expr: |
          (
            max_over_time((max by (cluster) (lso_exporter_last_sweep_success))[1d:10m]) >= 0
            or
            max by (cluster) (max_over_time(lso_exporter_last_sweep_success[15m])) >= 0
          )
          unless on (cluster)
          lso_exporter_last_sweep_success
          or on ()
          absent(lso_exporter_last_sweep_success)
        for: 5m
        labels:
          severity: critical
        annotations:
          description: Prometheus gets nothing from any lso-exporter of {{ with $labels.cluster }}cluster {{ . }}{{ else }}the cluster{{ end }}, so that no other alert of these rules can fire for it.
          next_step: Look at the targets in Prometheus, then at the exporter's process and its log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-down.md
          summary: No exporter watches {{ with $labels.cluster }}cluster {{ . }}{{ else }}the cluster{{ end }}
      - alert: LSOExporterTargetDown
        expr: |
          (
            max_over_time((max by (cluster, job, instance) (lso_exporter_last_sweep_success))[1d:10m]) >= 0
            or
            max by (cluster, job, instance) (max_over_time(lso_exporter_last_sweep_success[15m])) >= 0
          )
          and on (job, instance)
          up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          description: Prometheus gets no answer from this exporter. Another one may watch the same cluster; what only this one shows is missing.
          next_step: Look at the error of the target in Prometheus, then at the exporter's process and its log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-down.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} cannot be scraped
      - alert: LSOExporterStale
        expr: |
          time() - max by (cluster, job, instance) (lso_exporter_last_sweep_timestamp_seconds) > 150
          or
          # None has ended since it started.
          max by (cluster, job, instance) (lso_exporter_last_sweep_success)
          unless on (cluster, job, instance)
          lso_exporter_last_sweep_timestamp_seconds
        for: 1m
        labels:
          severity: critical
        annotations:
          description: The last sweep of this exporter ended more than 2m30s ago, or none has since it started. No other alert relies on what it shows.
          next_step: Compare the clocks of Prometheus and exporter, then look into the exporter's log and at its processor time.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-stale.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} can be scraped, and its sweeps do not end
      - alert: LSOExporterBlind
        expr: |
          max by (cluster) (
            lso_exporter_partitions
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          ) == 0
          and
          max by (cluster) (
            lso_exporter_last_sweep_success
            and on (cluster, job, instance) (time() - lso_exporter_last_sweep_timestamp_seconds < 150)
          ) == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          description: Exporters of {{ with $labels.cluster }}cluster {{ . }}{{ else }}the cluster{{ end }} can be scraped, and their sweeps fail and show no partition, so that no other alert about partitions and groups can fire for it.
          next_step: See whether the brokers are up; then read in the exporter's log, or at its /readyz, why they cannot be reached, or refuse it.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-incomplete.md
          summary: No exporter can read anything of {{ with $labels.cluster }}cluster {{ . }}{{ else }}the cluster{{ end }}
      - alert: LSOExporterIncomplete
        expr: |
          max by (cluster, job, instance) (lso_exporter_last_sweep_success) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          description: 'Every sweep misses something that it should have read; it has no samples, and no alert is raised about it. Kinds of errors: {{ with printf `sum by (kind) (increase(lso_exporter_errors_total{cluster=%q, job=%q, instance=%q}[10m])) > 0` $labels.cluster $labels.job $labels.instance | query }}{{ range $i, $sample := sortByLabel `kind` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.kind }}{{ . }}{{ else }}not known{{ end }}{{ end }}{{ else }}none in the last ten minutes{{ end }}.'
          next_step: Look up the kind of error in docs/metrics.md; the exporter's log names what was not read.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-incomplete.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} cannot read everything
      - alert: LSOExporterAuthenticationFailed
        expr: |
          max by (cluster, job, instance) (increase(lso_exporter_errors_total{kind=~"authentication|tls"}[5m])) > 0
          and on (cluster, job, instance)
          max by (cluster, job, instance) (lso_exporter_last_sweep_success) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          description: '{{ with printf `sum by (kind) (increase(lso_exporter_errors_total{cluster=%q, job=%q, instance=%q, kind=~"authentication|tls"}[10m])) > 0` $labels.cluster $labels.job $labels.instance | query }}{{ range $i, $sample := sortByLabel `kind` . }}{{ if $i }} {{ end }}{{ if eq $sample.Labels.kind `tls` }}TLS fails: a certificate is not trusted, has expired or has another name, or the port is none with TLS.{{ else }}The login fails: brokers refuse it, or there is nothing to log in with.{{ end }}{{ end }}{{ else }}The login fails, or TLS.{{ end }} Brokers: {{ with printf `topk(10, sum by (broker) (increase(lso_exporter_requests_total{cluster=%q, job=%q, instance=%q, error=~"authentication|tls"}[10m])) > 0)` $labels.cluster $labels.job $labels.instance | query }}{{ range $i, $sample := sortByLabel `broker` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.broker }}{{ . }}{{ else }}not known{{ end }}{{ end }}{{ else }}not known (without a token or a password, none is asked){{ end }}. What only they can tell has no samples, and no alert is raised about it; if they are all there are, this exporter sees nothing of the cluster.'
          next_step: Find what is refused in the exporter's log, or run lso-exporter diagnose with its configuration, and look the sentence up in the runbook.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-authentication-failed.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} fails to log in, or to set up TLS
      - alert: LSOExporterUnauthorized
        expr: |
          max by (cluster, job, instance) (increase(lso_exporter_errors_total{kind="unauthorized"}[5m])) > 0
          or
          # A blocking transaction that it may not look up.
          max by (cluster, job, instance) (kafka_partition_blocking_transaction_info{reason=~"no_read_on_topic|no_describe_on_.*"})
        for: 5m
        labels:
          severity: warning
        annotations:
          description: Kafka refuses this exporter's principal something that it needs; what it may not see has no samples, and no alert is raised about it.
          next_step: Grant the principal what the runbook lists; the exporter's log names what was refused.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-unauthorized.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} lacks a right
      - alert: LSOExporterReloadFailed
        expr: |
          # What is told of the process has no label cluster, and takes that of the sweeps.
          max by (cluster, job, instance) (lso_exporter_last_sweep_success)
          and on (job, instance)
          lso_exporter_config_last_reload_successful == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          description: The configuration that this exporter read last is bad. The one before is in effect, and everything is watched as that says. With most mistakes, the exporter would not start again.
          next_step: Find the mistakes in the exporter's log, or by lso-exporter config check on its host, and correct them.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-reload-failed.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} could not reload its configuration
