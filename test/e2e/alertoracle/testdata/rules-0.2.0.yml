# Alert rules of lso-exporter, printed by "lso-exporter rules". The thresholds come
# from the "alerts" section of the configuration. See docs/reference/alerts.md.
groups:
  - name: lso-exporter-partitions
    rules:
      - record: lso_exporter:transaction_abnormal
        expr: |
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict=~"hanging|ownerless|overdue"}
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
          or
          (
            max by (cluster, topic, partition) (
              kafka_partition_blocking_transaction_age_seconds
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            ) / max by (cluster, topic, partition) (kafka_partition_blocking_transaction_timeout_seconds >= 120) > 0.9
            or
            max by (cluster, topic, partition) (
              kafka_partition_blocking_transaction_age_seconds
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            ) / max by (cluster, topic, partition) (kafka_partition_blocking_transaction_timeout_seconds >= 120) > 0.6
            unless
            max by (cluster, topic, partition) (
              kafka_partition_blocking_transaction_age_seconds
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            ) <= 90 + max by (cluster, topic, partition) (
              last_over_time(lso_exporter:usual_transaction_seconds[1h]) and on (cluster, topic, partition, application) kafka_partition_blocking_transaction_timeout_seconds
              or
              last_over_time(lso_exporter:usual_transaction_seconds[1h]) unless on (cluster, topic, partition) kafka_partition_blocking_transaction_timeout_seconds
            )
          )
      - alert: KafkaLSOStalled
        expr: |
          (
            # As observed by the exporter.
            max by (cluster, topic, partition) (
              kafka_partition_lso_stalled_seconds
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            ) > 600
            or
            # By the transaction's age. A producer's timestamps may be those of a backfill, so
            # they count only after the stall was observed for a tenth of the threshold.
            (
              max by (cluster, topic, partition) (
                kafka_partition_blocking_transaction_age_seconds
                unless on (cluster, job, instance) lso_exporter:stale_seconds
              ) > 600
              unless
              (
                max by (cluster, topic, partition) (
                  kafka_partition_blocking_transaction_info{age_source="producer_timestamp"}
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                )
                unless
                max by (cluster, topic, partition) (
                  kafka_partition_lso_stalled_seconds
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                ) > 60
              )
            )
            or
            # From Prometheus' history: offsets below the high watermark of 10m ago are still
            # unstable, and the log was not truncated.
            600 + 0 * (
              max by (cluster, topic, partition) (
                kafka_partition_last_stable_offset
                unless on (cluster, job, instance) lso_exporter:stale_seconds
              ) < max by (cluster, topic, partition) (last_over_time(kafka_partition_high_watermark[5m] offset 10m))
              and
              max by (cluster, topic, partition) (
                kafka_partition_last_stable_offset
                unless on (cluster, job, instance) lso_exporter:stale_seconds
              ) >= max by (cluster, topic, partition) (last_over_time(kafka_partition_last_stable_offset[5m] offset 10m))
            )
          )
          unless
          # This duration is normal for the application, and its timeout is not near.
          (
            (
              max by (cluster, topic, partition) (
                kafka_partition_blocking_transaction_age_seconds
                unless on (cluster, job, instance) lso_exporter:stale_seconds
              )
              unless
              max by (cluster, topic, partition) (
                kafka_partition_blocking_transaction_info{age_source="producer_timestamp"}
                unless on (cluster, job, instance) lso_exporter:stale_seconds
              )
              or
              max by (cluster, topic, partition) (
                kafka_partition_lso_stalled_seconds
                unless on (cluster, job, instance) lso_exporter:stale_seconds
              )
            ) <= 1.5 * max by (cluster, topic, partition) (
              last_over_time(lso_exporter:usual_transaction_seconds[1h]) and on (cluster, topic, partition, application) kafka_partition_blocking_transaction_timeout_seconds
              or
              last_over_time(lso_exporter:usual_transaction_seconds[1h]) unless on (cluster, topic, partition) kafka_partition_blocking_transaction_timeout_seconds
            )
            unless
            lso_exporter:transaction_abnormal
          )
        keep_firing_for: 4m30s
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) or max by (group) ( kafka_group_partition_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ end }}{{ else }}none known{{ end }}'
          description: 'An open transaction holds the last stable offset. read_committed consumers and log compaction cannot get past it. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}Transactional ID: {{ with .Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}, verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer ID {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}The transaction is unknown.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}unknown{{ end }}'
          next_step: 'If the producer is a two-phase sink such as Flink, restore it from its checkpoint before the deadline, when the transaction times out. An abort or a timeout loses its records. Run: lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{ $labels.topic }}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/lso-stalled.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: the last stable offset has been stalled for {{ $value | humanizeDuration }}'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
      - alert: KafkaTransactionNearTimeout
        expr: |
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_age_seconds
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          ) / max by (cluster, topic, partition) (kafka_partition_blocking_transaction_timeout_seconds >= 120) > 0.9
          or
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_age_seconds
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          ) / max by (cluster, topic, partition) (kafka_partition_blocking_transaction_timeout_seconds >= 120) > 0.6
          unless
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_age_seconds
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          ) <= 90 + max by (cluster, topic, partition) (
            last_over_time(lso_exporter:usual_transaction_seconds[1h]) and on (cluster, topic, partition, application) kafka_partition_blocking_transaction_timeout_seconds
            or
            last_over_time(lso_exporter:usual_transaction_seconds[1h]) unless on (cluster, topic, partition) kafka_partition_blocking_transaction_timeout_seconds
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) or max by (group) ( kafka_group_partition_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ end }}{{ else }}none known{{ end }}'
          deadline: '{{ with printf `floor(max by (topic) ( kafka_partition_blocking_transaction_deadline_timestamp_seconds{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | humanizeTimestamp }}{{ else }}unknown{{ end }}'
          description: 'The coordinator aborts the transaction at its deadline: {{ with printf `floor(max by (topic) ( kafka_partition_blocking_transaction_deadline_timestamp_seconds{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | humanizeTimestamp }}{{ else }}unknown{{ end }}. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}Transactional ID: {{ with .Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}, verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer ID {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}The transaction is unknown.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}unknown{{ end }}'
          next_step: 'If the producer is a two-phase sink such as Flink, restore it from its checkpoint before the deadline, when the transaction times out. An abort or a timeout loses its records. Run: lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{ $labels.topic }}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/transaction-near-timeout.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: an open transaction has used {{ $value | humanizePercentage }} of its timeout'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
      - alert: KafkaTransactionHanging
        expr: |
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict="hanging"}
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) or max by (group) ( kafka_group_partition_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ end }}{{ else }}none known{{ end }}'
          description: 'A transaction is open on the partition, but its coordinator no longer tracks it there. It will never time out. The producer''s next transaction on this partition would end it with its own outcome. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}Transactional ID: {{ with .Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}, verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer ID {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}The transaction is unknown.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}unknown{{ end }}'
          next_step: 'Do not abort it yet: its records may have been acknowledged as committed. Run: lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{ $labels.topic }}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/hanging-transaction.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: a hanging transaction holds the last stable offset'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
      - alert: KafkaTransactionOwnerless
        expr: |
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict="ownerless"}
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) or max by (group) ( kafka_group_partition_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ end }}{{ else }}none known{{ end }}'
          description: 'A transaction is open on the partition, but no coordinator knows its producer ID. It will never time out. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}Transactional ID: {{ with .Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}, verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer ID {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}The transaction is unknown.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}unknown{{ end }}'
          next_step: 'Do not abort it yet: its records may have been acknowledged as committed. Run: lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{ $labels.topic }}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/ownerless-transaction.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: a transaction that no coordinator knows holds the last stable offset'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
      - record: lso_exporter:transaction_overdue
        expr: |
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict="overdue"}
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          ) * max by (cluster, topic, partition) (kafka_partition_last_stable_offset)
          or
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict="overdue"}
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
      - alert: KafkaTransactionOverdue
        expr: |
          (
            lso_exporter:transaction_overdue
            or
            # A missed sweep or scrape does not reset the pending alert.
            last_over_time(lso_exporter:transaction_overdue[36s])
            and on (cluster, topic, partition) ALERTS{alertname="KafkaTransactionOverdue", alertstate="pending"}
            unless on (cluster, topic, partition) (
              kafka_partition_blocking_transaction_info{verdict!="unknown"}
              or
              kafka_partition_lso_stalled_seconds == 0
            )
          )
          unless
          # The value is the last stable offset. If it moved, this is another transaction.
          changes(lso_exporter:transaction_overdue[2m]) > 0
        for: 1m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) or max by (group) ( kafka_group_partition_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ end }}{{ else }}none known{{ end }}'
          description: 'The transaction has timed out, but its coordinator has not aborted it. Usually the coordinator cannot write to __transaction_state. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}Transactional ID: {{ with .Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}, verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer ID {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}The transaction is unknown.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}unknown{{ end }}'
          next_step: A two-phase sink such as Flink loses these records in the abort, which follows as soon as the coordinator recovers. Save them first with lso-exporter inspect --topic {{ $labels.topic }} --partition {{ $labels.partition }} --records, and continue with --from until the listing is complete. Then check the coordinator and the in-sync replicas of __transaction_state.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/overdue-transaction.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: a transaction past its deadline holds the last stable offset'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
      - record: lso_exporter:transaction_completing
        expr: |
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict="completing"}
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          ) * max by (cluster, topic, partition) (kafka_partition_last_stable_offset)
          or
          max by (cluster, topic, partition) (
            kafka_partition_blocking_transaction_info{verdict="completing"}
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
      - alert: KafkaTransactionCompleting
        expr: |
          (
            lso_exporter:transaction_completing
            or
            # A missed sweep or scrape does not reset the pending alert.
            last_over_time(lso_exporter:transaction_completing[36s])
            and on (cluster, topic, partition) ALERTS{alertname="KafkaTransactionCompleting", alertstate="pending"}
            unless on (cluster, topic, partition) (
              kafka_partition_blocking_transaction_info{verdict!="unknown"}
              or
              kafka_partition_lso_stalled_seconds == 0
            )
          )
          unless
          # The value is the last stable offset. If it moved, this is another transaction.
          changes(lso_exporter:transaction_completing[2m]) > 0
        for: 1m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          blocked_groups: '{{ with printf `topk(10, max by (group) ( kafka_group_topic_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) or max by (group) ( kafka_group_partition_state{cluster=%q, topic=%q, state="blocked"} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.cluster $labels.topic | query }}{{ range $i, $sample := sortByLabel `group` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.group }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ end }}{{ else }}none known{{ end }}'
          description: 'The transaction was committed or aborted, but its marker is not yet written to the partition or not yet replicated. {{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with first . }}Transactional ID: {{ with .Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}, verdict {{ .Labels.verdict }}{{ if ne .Labels.reason "none" }}, reason {{ .Labels.reason }}{{ end }}{{ with .Labels.producer_id }}, producer ID {{ . }}{{ end }}{{ with .Labels.producer_epoch }}, producer epoch {{ . }}{{ end }}{{ with .Labels.coordinator }}, coordinator broker {{ . }}{{ end }}.{{ end }}{{ else }}The transaction is unknown.{{ end }}'
          last_stable_offset: '{{ with printf `max by (topic) ( kafka_partition_last_stable_offset{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds )` $labels.cluster $labels.topic $labels.partition | query }}{{ first . | value | printf "%.0f" }}{{ else }}unknown{{ end }}'
          next_step: Compare the partition's in-sync replicas with min.insync.replicas. Look for followers that have stopped fetching.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/completing-too-long.md
          summary: '{{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: a transaction marker is delayed'
          transactional_id: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
          verdict: '{{ with printf `sort_desc(max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q, verdict!="unknown"} unless on (cluster, job, instance) lso_exporter:stale_seconds ) * 2 or max by (transactional_id, verdict, reason, producer_id, producer_epoch, coordinator) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q, partition=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds ))` $labels.cluster $labels.topic $labels.partition $labels.cluster $labels.topic $labels.partition | query }}{{ with (first .).Labels.verdict }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ else }}unknown{{ end }}'
  - name: lso-exporter-applications
    rules:
      - alert: KafkaTransactionTimedOut
        expr: |
          max by (cluster, application) (increase(kafka_transactions_completed_total{result="timed_out"}[10m])) > 0
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: The coordinator aborted the transaction after transaction.timeout.ms. A two-phase sink such as Flink has lost its records if it was part of a completed checkpoint. An application that commits its input offsets in the transaction writes them again.
          next_step: Check that the application is running. For a two-phase sink, check its output for missing records.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/transaction-timed-out.md
          summary: Application {{ printf "%q" $labels.application }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} had a transaction time out
      - alert: KafkaTransactionsAborting
        expr: |
          max by (cluster, application) (increase(kafka_transactions_completed_total{result=~"aborted|timed_out"}[4m])) > 0
          unless
          max by (cluster, application) (increase(kafka_transactions_completed_total{result="committed"}[150s])) > 0
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: read_committed consumers get no records from this application, and their lag looks normal. The usual causes are a record that always fails and a restart loop.
          next_step: Look for a repeating exception in the application's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/transactions-aborting.md
          summary: Application {{ printf "%q" $labels.application }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} keeps aborting transactions and commits none
      - alert: KafkaProducersFencing
        expr: |
          max by (cluster, application) (increase(kafka_transactional_id_takeovers_total[4m])) > 5
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: Transactional IDs that are in use are initialized again and again. Each time, the previous producer is fenced. Two instances share an ID, or one instance keeps replacing its producer.
          next_step: Search the application's logs for ProducerFencedException. Give each instance its own transactional ID prefix.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/producers-fencing.md
          summary: Application {{ printf "%q" $labels.application }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has producers that keep fencing each other
  - name: lso-exporter-coordinators
    rules:
      - alert: KafkaCoordinatorCompleting
        expr: |
          max by (cluster, broker) (
            kafka_transactions_max_completing_seconds
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          ) > 300
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: A transaction is stuck in PrepareCommit or PrepareAbort. Its producer cannot begin the next one. This can happen even after all markers are written.
          next_step: Find the transaction with kafka-transactions.sh list, and describe it. The listed partitions lack their marker. If there are none, restart broker {{ $labels.broker }}.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/coordinator-completing.md
          summary: 'Broker {{ $labels.broker }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: a transaction has been completing for {{ $value | humanizeDuration }}'
  - name: lso-exporter-groups
    rules:
      - record: lso_exporter:group_lag_explained
        expr: |
          (
            max by (cluster, group, topic) (
              kafka_group_topic_max_lso_lag_seconds
              or
              kafka_group_partition_lso_lag_seconds and on (cluster, group, topic, partition) kafka_group_partition_state
            )
            - on (cluster, group) group_left () 1.5 * (lso_exporter:commit_interval_seconds > 60)
            - on (cluster, topic) group_left () 1.5 * max by (cluster, topic) (last_over_time(lso_exporter:usual_transaction_seconds[1h]) > 60)
            or
            max by (cluster, group, topic) (
              kafka_group_topic_max_lso_lag_seconds
              or
              kafka_group_partition_lso_lag_seconds and on (cluster, group, topic, partition) kafka_group_partition_state
            )
            - on (cluster, group) group_left () 1.5 * (lso_exporter:commit_interval_seconds > 60)
            or
            max by (cluster, group, topic) (
              kafka_group_topic_max_lso_lag_seconds
              or
              kafka_group_partition_lso_lag_seconds and on (cluster, group, topic, partition) kafka_group_partition_state
            )
            - on (cluster, topic) group_left () 1.5 * max by (cluster, topic) (last_over_time(lso_exporter:usual_transaction_seconds[1h]) > 60)
          ) <= 0
      - alert: KafkaGroupBlockedByTransaction
        expr: |
          max by (cluster, group, topic) (
            (kafka_group_topic_state{state=~"blocked"} or kafka_group_partition_state{state=~"blocked"})
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
          and on (cluster, topic)
          (
            (
              # As observed by the exporter.
              max by (cluster, topic, partition) (
                kafka_partition_lso_stalled_seconds
                unless on (cluster, job, instance) lso_exporter:stale_seconds
              ) > 300
              or
              # By the transaction's age. A producer's timestamps may be those of a backfill, so
              # they count only after the stall was observed for a tenth of the threshold.
              (
                max by (cluster, topic, partition) (
                  kafka_partition_blocking_transaction_age_seconds
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                ) > 300
                unless
                (
                  max by (cluster, topic, partition) (
                    kafka_partition_blocking_transaction_info{age_source="producer_timestamp"}
                    unless on (cluster, job, instance) lso_exporter:stale_seconds
                  )
                  unless
                  max by (cluster, topic, partition) (
                    kafka_partition_lso_stalled_seconds
                    unless on (cluster, job, instance) lso_exporter:stale_seconds
                  ) > 30
                )
              )
              or
              # From Prometheus' history: offsets below the high watermark of 5m ago are still
              # unstable, and the log was not truncated.
              300 + 0 * (
                max by (cluster, topic, partition) (
                  kafka_partition_last_stable_offset
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                ) < max by (cluster, topic, partition) (last_over_time(kafka_partition_high_watermark[5m] offset 5m))
                and
                max by (cluster, topic, partition) (
                  kafka_partition_last_stable_offset
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                ) >= max by (cluster, topic, partition) (last_over_time(kafka_partition_last_stable_offset[5m] offset 5m))
              )
            )
            unless
            # This duration is normal for the application, and its timeout is not near.
            (
              (
                max by (cluster, topic, partition) (
                  kafka_partition_blocking_transaction_age_seconds
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                )
                unless
                max by (cluster, topic, partition) (
                  kafka_partition_blocking_transaction_info{age_source="producer_timestamp"}
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                )
                or
                max by (cluster, topic, partition) (
                  kafka_partition_lso_stalled_seconds
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                )
              ) <= 1.5 * max by (cluster, topic, partition) (
                last_over_time(lso_exporter:usual_transaction_seconds[1h]) and on (cluster, topic, partition, application) kafka_partition_blocking_transaction_timeout_seconds
                or
                last_over_time(lso_exporter:usual_transaction_seconds[1h]) unless on (cluster, topic, partition) kafka_partition_blocking_transaction_timeout_seconds
              )
              unless
              lso_exporter:transaction_abnormal
            )
          )
        keep_firing_for: 4m
        labels:
          severity: warning
        annotations:
          description: The group has read everything up to the last stable offset. Restarting its consumers will not help.
          next_step: 'Run: lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{ $labels.topic }}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-blocked.md
          summary: Group {{ if match `\pC` $labels.group }}{{ printf "%q" $labels.group }}{{ else }}{{ $labels.group }}{{ end }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} is blocked by an open transaction
          transactional_id: '{{ with printf `topk(5, max by (transactional_id, verdict) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds and on (cluster, topic, partition) kafka_group_partition_blocked_seconds{cluster=%q, group=%q, topic=%q} or kafka_partition_blocking_transaction_info{cluster=%q, topic=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds unless on (cluster, topic) kafka_group_partition_blocked_seconds{cluster=%q, group=%q, topic=%q} ))` $labels.cluster $labels.topic $labels.cluster $labels.group $labels.topic $labels.cluster $labels.topic $labels.cluster $labels.group $labels.topic | query }}{{ range $i, $sample := sortByLabel `transactional_id` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.transactional_id }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ end }}{{ else }}unknown{{ end }}'
          verdict: '{{ with printf `topk(5, max by (transactional_id, verdict) ( kafka_partition_blocking_transaction_info{cluster=%q, topic=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds and on (cluster, topic, partition) kafka_group_partition_blocked_seconds{cluster=%q, group=%q, topic=%q} or kafka_partition_blocking_transaction_info{cluster=%q, topic=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds unless on (cluster, topic) kafka_group_partition_blocked_seconds{cluster=%q, group=%q, topic=%q} ))` $labels.cluster $labels.topic $labels.cluster $labels.group $labels.topic $labels.cluster $labels.topic $labels.cluster $labels.group $labels.topic | query }}{{ range $i, $sample := sortByLabel `verdict` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.verdict }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ end }}{{ else }}unknown{{ end }}'
      - record: lso_exporter:group_lag_offsets
        expr: |
          (
            sum by (cluster, group, topic) (
              (
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_lso_lag
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                ) > 1
                or
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_lso_lag
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                )
                and
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_readable_lag
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                ) > 0
              )
              unless
              max by (cluster, group, topic, partition) (
                kafka_group_partition_readable_lag
                unless on (cluster, job, instance) lso_exporter:stale_seconds
              ) == 0
            )
            or
            max by (cluster, group, topic) (
              kafka_group_topic_lso_lag
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            ) > 0
            unless
            max by (cluster, group, topic) (
              kafka_group_topic_state{state=~"caught_up"}
              unless on (cluster, job, instance) lso_exporter:stale_seconds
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
            kafka_group_topic_state{state=~"inactive"}
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
          unless
          lso_exporter:group_lag_explained
        labels:
          objective: .* 100000 10m
      - alert: KafkaGroupLSOLagOffsets
        expr: |
          lso_exporter:group_lag_offsets{objective=".* 100000 10m"}
          or
          # A missed sweep or scrape does not reset the pending alert.
          last_over_time(lso_exporter:group_lag_offsets{objective=".* 100000 10m"}[3m])
          and on (cluster, group, topic) ALERTS{alertname="KafkaGroupLSOLagOffsets", alertstate="pending"}
          unless on (cluster, group, topic) (
            kafka_group_topic_lso_lag
            or
            count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_state{state!="undetermined"}))
            == count by (cluster, group, topic) (max by (cluster, group, topic, partition) (last_over_time(kafka_group_partition_state[3m])))
          )
        for: 5m
        keep_firing_for: 4m
        labels:
          objective: .* 100000 10m
          severity: warning
        annotations:
          description: The records are readable, and no transaction blocks them. The group is too slow or has stopped.
          next_step: Compare the group's consume rate with the topic's produce rate. Then check its consumers.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-lag.md
          summary: Group {{ if match `\pC` $labels.group }}{{ printf "%q" $labels.group }}{{ else }}{{ $labels.group }}{{ end }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} is {{ $value }} offsets behind the last stable offset; its objective is 100000
      - record: lso_exporter:group_lag_seconds
        expr: |
          (
            max by (cluster, group, topic) (
              max by (cluster, group, topic, partition) (
                kafka_group_partition_lso_lag_seconds
                unless on (cluster, job, instance) lso_exporter:stale_seconds
              )
              and
              (
                (
                  max by (cluster, group, topic, partition) (
                    kafka_group_partition_lso_lag
                    unless on (cluster, job, instance) lso_exporter:stale_seconds
                  ) > 1
                  or
                  max by (cluster, group, topic, partition) (
                    kafka_group_partition_lso_lag
                    unless on (cluster, job, instance) lso_exporter:stale_seconds
                  )
                  and
                  max by (cluster, group, topic, partition) (
                    kafka_group_partition_readable_lag
                    unless on (cluster, job, instance) lso_exporter:stale_seconds
                  ) > 0
                )
                unless
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_readable_lag
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                ) == 0
              )
            )
            or
            max by (cluster, group, topic) (
              kafka_group_topic_max_lso_lag_seconds
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            )
            and
            max by (cluster, group, topic) (
              kafka_group_topic_state{state=~"consuming|stopped"}
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            )
            unless on (cluster, group, topic)
            kafka_group_partition_lso_lag_seconds
          ) > 600
          unless
          (
            count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_unassigned))
            == count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset))
          )
          unless
          max by (cluster, group, topic) (
            kafka_group_topic_state{state=~"inactive"}
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
          unless
          lso_exporter:group_lag_explained
        labels:
          objective: .* 100000 10m
      - alert: KafkaGroupLSOLagSeconds
        expr: |
          lso_exporter:group_lag_seconds{objective=".* 100000 10m"}
          or
          # A missed sweep or scrape does not reset the pending alert.
          last_over_time(lso_exporter:group_lag_seconds{objective=".* 100000 10m"}[3m])
          and on (cluster, group, topic) ALERTS{alertname="KafkaGroupLSOLagSeconds", alertstate="pending"}
          unless on (cluster, group, topic) (
            kafka_group_topic_max_lso_lag_seconds
            or
            kafka_group_topic_state{state=~"caught_up|blocked|inactive"}
            or
            count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_state{state!="undetermined"}))
            == count by (cluster, group, topic) (max by (cluster, group, topic, partition) (last_over_time(kafka_group_partition_state[3m])))
            unless on (cluster, group, topic) (kafka_group_partition_state{state=~"consuming|stopped"} unless on (cluster, group, topic, partition) kafka_group_partition_lso_lag_seconds)
          )
        for: 5m
        keep_firing_for: 4m30s
        labels:
          objective: .* 100000 10m
          severity: warning
        annotations:
          description: The records are readable, and no transaction blocks them. The group is too slow or has stopped.
          next_step: Compare the group's consume rate with the topic's produce rate. Then check its consumers.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-lag.md
          summary: Group {{ if match `\pC` $labels.group }}{{ printf "%q" $labels.group }}{{ else }}{{ $labels.group }}{{ end }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has a readable record that is {{ $value | humanizeDuration }} old; its objective is 10m
      - record: lso_exporter:group_looks_stopped
        expr: |
          # Topics that the group no longer subscribes to do not count.
          max by (cluster, group, topic, partition) (
            (kafka_group_topic_state{state=~"stopped"} or kafka_group_partition_state{state=~"stopped"})
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
          unless on (cluster, group, topic)
          (
            count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_unassigned))
            == count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_committed_offset))
          )
          or
          # The group has no members. Only Prometheus' history shows that it was active.
          max by (cluster, group, topic, partition) (
            (kafka_group_topic_state{state=~"inactive|undetermined"} or kafka_group_partition_state{state=~"inactive|undetermined"})
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
          and on (cluster, group) kafka_group_members == 0
          and on (cluster, group) lso_exporter:group_active_timestamp_seconds{group!~"(console|perf)-consumer-.*"}
          and on (cluster, group, topic)
          (
            sum by (cluster, group, topic) (
              (
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_lso_lag
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                ) > 1
                or
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_lso_lag
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                )
                and
                max by (cluster, group, topic, partition) (
                  kafka_group_partition_readable_lag
                  unless on (cluster, job, instance) lso_exporter:stale_seconds
                ) > 0
              )
              unless
              max by (cluster, group, topic, partition) (
                kafka_group_partition_readable_lag
                unless on (cluster, job, instance) lso_exporter:stale_seconds
              ) == 0
            )
            or
            max by (cluster, group, topic) (
              kafka_group_topic_lso_lag
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            ) > 0
            unless
            max by (cluster, group, topic) (
              kafka_group_topic_state{state=~"caught_up"}
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            )
            unless on (cluster, group, topic)
            kafka_group_partition_committed_offset
          )
      - record: lso_exporter:group_stopped_delay_seconds
        expr: |
          # An exporter that knows the commit interval has already waited.
          0 * lso_exporter:group_looks_stopped and on (cluster, group, topic, partition) (
            (kafka_group_topic_state{state=~"stopped"} or kafka_group_partition_state{state=~"stopped"})
            unless on (cluster, job, instance) lso_exporter:stale_seconds
            and on (cluster, job, instance, group) (
              kafka_group_commit_interval_seconds
              or
              kafka_group_partition_commit_interval_seconds
            )
          )
          or
          lso_exporter:group_looks_stopped * on (cluster, group) group_left () (1.5 * lso_exporter:commit_interval_seconds)
          or
          0 * lso_exporter:group_looks_stopped
      - record: lso_exporter:group_stopped_timestamp_seconds
        expr: |
          lso_exporter:group_stopped_timestamp_seconds and lso_exporter:group_looks_stopped
          or
          time() + lso_exporter:group_stopped_delay_seconds
          or
          # Missing data is no evidence that the group works.
          lso_exporter:group_stopped_timestamp_seconds and last_over_time(lso_exporter:group_looks_stopped[30m])
          unless on (cluster, group, topic) kafka_group_topic_state{state!="undetermined"}
          unless on (cluster, group, topic, partition) kafka_group_partition_state{state!="undetermined"}
      - alert: KafkaGroupStopped
        expr: |
          group by (cluster, group, topic) (
            lso_exporter:group_stopped_timestamp_seconds <= time()
            and on (cluster, group, topic, partition) (
              last_over_time(lso_exporter:group_looks_stopped[3m])
              or
              (kafka_group_topic_state{state=~"undetermined"} or kafka_group_partition_state{state=~"undetermined"})
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            )
          )
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          description: 'The group does not commit offsets on at least one partition, and no transaction blocks it. Members: {{ with printf `max by (group) ( kafka_group_members{cluster=%q, group=%q} unless on (cluster, job, instance) lso_exporter:stale_seconds )` $labels.cluster $labels.group | query }}{{ first . | value }}{{ else }}unknown{{ end }}.'
          next_step: 'Check that the application is running, and search its log for a record that fails repeatedly or for failing checkpoints. On a partition without a committed offset, a restart can skip records. Run: lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{ $labels.topic }}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-stopped.md
          summary: Group {{ if match `\pC` $labels.group }}{{ printf "%q" $labels.group }}{{ else }}{{ $labels.group }}{{ end }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has stopped with records to read
      - alert: KafkaGroupOffsetCommitPending
        expr: |
          max by (cluster, group, topic, partition) (
            kafka_group_partition_pending_offset_commit_seconds
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          ) > 300
          unless
          max by (cluster, group, topic, partition) (
            kafka_group_partition_pending_offset_commit_seconds
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          ) <= on (cluster, group) group_left () 1.5 * lso_exporter:commit_interval_seconds
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: The offset was committed in a transaction that is still open on __consumer_offsets. Consumers that require stable offsets cannot start on this partition.
          next_step: 'Run: lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{ $labels.topic }}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/pending-offset-commits.md
          summary: 'Group {{ if match `\pC` $labels.group }}{{ printf "%q" $labels.group }}{{ else }}{{ $labels.group }}{{ end }} on {{ $labels.topic }}-{{ $labels.partition }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: an offset commit has been pending for {{ $value | humanizeDuration }}'
      - record: lso_exporter:group_ahead
        expr: |
          max by (cluster, group, topic) (
            (kafka_group_topic_state{state=~"ahead"} or kafka_group_partition_state{state=~"ahead"})
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
      - alert: KafkaGroupCommitsAhead
        expr: |
          lso_exporter:group_ahead
          or
          # A missed sweep or scrape does not reset the pending alert.
          last_over_time(lso_exporter:group_ahead[3m])
          and on (cluster, group, topic) ALERTS{alertname="KafkaGroupCommitsAhead", alertstate="pending"}
          unless on (cluster, group, topic) (
            kafka_group_topic_state{state!="undetermined"}
            or
            count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_state{state!="undetermined"}))
            == count by (cluster, group, topic) (max by (cluster, group, topic, partition) (last_over_time(kafka_group_partition_state[3m])))
          )
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: The topic was re-created or truncated, or the offsets come from another cluster. The group will skip records or start over, depending on auto.offset.reset.
          next_step: Before you restart the consumers, check kafka_partition_offset_regressions_total and the topic ID in kafka_topic_info for the cause.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/commits-ahead.md
          summary: Group {{ if match `\pC` $labels.group }}{{ printf "%q" $labels.group }}{{ else }}{{ $labels.group }}{{ end }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has committed offsets above the high watermark
      - record: lso_exporter:group_lost
        expr: |
          max by (cluster, group, topic) (
            (kafka_group_topic_state{state=~"lost"} or kafka_group_partition_state{state=~"lost"})
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          )
          and on (cluster, group) (lso_exporter:group_active_timestamp_seconds{group!~"(console|perf)-consumer-.*"} or kafka_group_partition_state{state=~"lost"})
          unless
          # The deleted offsets are known to have held no record.
          count by (cluster, group, topic) (max by (cluster, group, topic, partition) (lso_exporter:lost_empty_offsets))
          == count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_lost_offsets))
      - alert: KafkaGroupCommitsLost
        expr: |
          lso_exporter:group_lost
          or
          # A missed sweep or scrape does not reset the pending alert.
          last_over_time(lso_exporter:group_lost[3m])
          and on (cluster, group, topic) ALERTS{alertname="KafkaGroupCommitsLost", alertstate="pending"}
          unless on (cluster, group, topic) (
            kafka_group_topic_state{state!="undetermined"}
            or
            count by (cluster, group, topic) (max by (cluster, group, topic, partition) (kafka_group_partition_state{state!="undetermined"}))
            == count by (cluster, group, topic) (max by (cluster, group, topic, partition) (last_over_time(kafka_group_partition_state[3m])))
          )
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          description: The committed offset is below the log start offset. Retention or DeleteRecords was faster than the group.
          next_step: Increase retention.ms before more is lost, and get the group running. Only the source can restore the deleted records.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/commits-lost.md
          summary: 'Group {{ if match `\pC` $labels.group }}{{ printf "%q" $labels.group }}{{ else }}{{ $labels.group }}{{ end }} on {{ $labels.topic }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: records were deleted before it read them'
  - name: lso-exporter-exporter
    rules:
      - record: lso_exporter:stale_seconds
        expr: |
          time() - max by (cluster, job, instance) (lso_exporter_last_sweep_timestamp_seconds) > 150
          unless
          # On a slow cluster the exporter sweeps less often.
          time() - max by (cluster, job, instance) (lso_exporter_last_sweep_timestamp_seconds) <= 3 * max by (cluster, job, instance) (lso_exporter_sweep_interval_seconds)
      - record: lso_exporter:group_active_timestamp_seconds
        expr: |
          time() + 0 * max by (cluster, group) (
            kafka_group_members > 0
            or
            kafka_group_topic_state{state="consuming"}
            or
            kafka_group_partition_state{state=~"consuming|caught_up"}
            or
            changes(kafka_group_partition_committed_offset[3m]) > 0
            or
            changes(kafka_group_topic_committed_offsets[3m]) > 0
          )
          or
          last_over_time(lso_exporter:group_active_timestamp_seconds[1h]) > time() - 86400
      - record: lso_exporter:commit_interval_seconds
        expr: |
          max by (cluster, group) (
            kafka_group_commit_interval_seconds
            or
            kafka_group_partition_commit_interval_seconds
          )
          or
          last_over_time(lso_exporter:commit_interval_seconds[1h]) and lso_exporter:group_active_timestamp_seconds
      - record: lso_exporter:usual_transaction_seconds
        expr: |
          max by (cluster, topic, partition, application) (kafka_partition_usual_transaction_seconds)
      - record: lso_exporter:lost_empty_offsets
        expr: |
          max by (cluster, group, topic, partition) (kafka_group_partition_lost_empty_offsets)
          or
          last_over_time(lso_exporter:lost_empty_offsets[1h]) == max by (cluster, group, topic, partition) (kafka_group_partition_lost_offsets)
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
          description: Prometheus cannot scrape any lso-exporter of {{ with $labels.cluster }}cluster {{ . }}{{ else }}the cluster{{ end }}. No other alert can fire for it.
          next_step: Check the targets in Prometheus, then the exporter's process and log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-down.md
          summary: No exporter monitors {{ with $labels.cluster }}cluster {{ . }}{{ else }}the cluster{{ end }}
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
          description: Its metrics are missing, unless another exporter provides them.
          next_step: Check the target's error in Prometheus, then the exporter's process and log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-down.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} cannot be scraped
      - alert: LSOExporterBlind
        expr: |
          max by (cluster) (
            last_over_time(lso_exporter_partitions_read[2m30s])
            unless on (cluster, job, instance) lso_exporter:stale_seconds
          ) == 0
          and
          # A cluster without topics is not an error.
          (
            max by (cluster) (
              last_over_time(lso_exporter_last_sweep_success[2m30s])
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            ) == 0
            or
            max by (cluster) (
              last_over_time(lso_exporter_selection_empty[2m30s])
              unless on (cluster, job, instance) lso_exporter:stale_seconds
            )
          )
        for: 5m
        labels:
          severity: critical
        annotations:
          description: Alerts about its partitions and groups cannot fire. The brokers are unreachable or reject the exporter, or its filter or scope selects nothing.
          next_step: Check that the brokers are up. The exporter's log and status page name the cause.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-incomplete.md
          summary: No exporter reads any offsets of {{ with $labels.cluster }}cluster {{ . }}{{ else }}the cluster{{ end }}
      - alert: LSOExporterSelectsNothing
        expr: |
          max by (cluster, job, selection) (last_over_time(lso_exporter_selection_empty[2m30s]))
          unless on (cluster, job)
          # One idle sidecar among several is normal.
          (last_over_time(lso_exporter_partitions_read[2m30s]) > 0 unless on (cluster, job, instance) last_over_time(lso_exporter_selection_empty[2m30s]))
        for: 5m
        labels:
          severity: warning
        annotations:
          description: No exporter of this job monitors what it was configured for, so its alerts cannot fire.
          next_step: Compare the settings with the rejected names in the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-selects-nothing.md
          summary: 'Job {{ $labels.job }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }}: the {{ $labels.selection }} settings select nothing'
      - alert: LSOExporterShardMissing
        expr: |
          (
            max_over_time((max by (cluster, shards, shard) (lso_exporter_shard_info))[1d:10m]) > 0
            or
            max by (cluster, shards, shard) (max_over_time(lso_exporter_shard_info[15m])) > 0
          )
          unless
          max by (cluster, shards, shard) (lso_exporter_shard_info)
          and on (cluster, shards)
          (
            max by (cluster, shards) (lso_exporter_shard_info)
            unless
            count_values by (cluster) ("shards", count by (cluster, shards) (max by (cluster, shards, shard) (lso_exporter_shard_info)))
          )
          or on (cluster, shards)
          # A shard that was not seen within a day has no shard label.
          (
            max by (cluster, shards) (lso_exporter_shard_info)
            unless
            count_values by (cluster) ("shards", count by (cluster, shards) (max by (cluster, shards, shard) (lso_exporter_shard_info)))
          )
        for: 5m
        labels:
          severity: critical
        annotations:
          description: Its topics and groups have no metrics and cannot alert. The other shards do not take them over.
          next_step: Check the shard's pod and its target in Prometheus.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-shard-missing.md
          summary: '{{ with $labels.shard }}Shard {{ . }}{{ else }}A shard{{ end }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} is missing (shard.count is {{ $labels.shards }})'
      - alert: LSOExporterStale
        expr: |
          lso_exporter:stale_seconds
          or
          # No sweep has ended since the exporter started.
          max by (cluster, job, instance) (lso_exporter_last_sweep_success)
          unless on (cluster, job, instance)
          lso_exporter_last_sweep_timestamp_seconds
          or
          # A failed scrape neither resets nor resolves the alert.
          max by (cluster, job, instance) (ALERTS{alertname="LSOExporterStale"})
          and on (job, instance) (up == 0 and max_over_time(up[36s]) == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          description: No sweep has ended in the last 2m30s. Other alerts ignore this exporter.
          next_step: Compare the clocks of Prometheus and the exporter. Then check the exporter's log and CPU usage.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-stale.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has stale data
      - alert: LSOExporterIncomplete
        expr: |
          max by (cluster, job, instance) (lso_exporter_last_sweep_success) == 0
          or
          # A failed scrape neither resets nor resolves the alert.
          max by (cluster, job, instance) (ALERTS{alertname="LSOExporterIncomplete"})
          and on (job, instance) (up == 0 and max_over_time(up[2m30s]) == 1)
        for: 15m
        labels:
          severity: warning
        annotations:
          description: 'Every sweep has collection errors. The affected partitions and groups cannot alert. Kinds of errors: {{ with printf `sum by (kind) (increase(lso_exporter_errors_total{cluster=%q, job=%q, instance=%q}[10m])) > 0` $labels.cluster $labels.job $labels.instance | query }}{{ range $i, $sample := sortByLabel `kind` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.kind }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ end }}{{ else }}none in the last ten minutes{{ end }}.'
          next_step: Check the exporter's log for the failing broker, topic or group.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-incomplete.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has incomplete data
      - alert: LSOExporterAuthenticationFailed
        expr: |
          max by (cluster, job, instance) (increase(lso_exporter_errors_total{kind=~"authentication|tls"}[5m])) > 0
          and on (cluster, job, instance)
          max by (cluster, job, instance) (lso_exporter_last_sweep_success) == 0
          or
          # A failed scrape neither resets nor resolves the alert.
          max by (cluster, job, instance) (ALERTS{alertname="LSOExporterAuthenticationFailed"})
          and on (job, instance) (up == 0 and max_over_time(up[2m30s]) == 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          description: '{{ with printf `sum by (kind) (increase(lso_exporter_errors_total{cluster=%q, job=%q, instance=%q, kind=~"authentication|tls"}[10m])) > 0` $labels.cluster $labels.job $labels.instance | query }}{{ range $i, $sample := sortByLabel `kind` . }}{{ if $i }} {{ end }}{{ if eq $sample.Labels.kind `tls` }}TLS fails: a certificate is not trusted, has expired or does not match the host name, or the listener does not use TLS.{{ else }}SASL authentication fails: the credentials are rejected or unavailable.{{ end }}{{ end }}{{ else }}SASL authentication or TLS fails.{{ end }} Broker IDs: {{ with printf `topk(10, sum by (broker) (increase(lso_exporter_requests_total{cluster=%q, job=%q, instance=%q, error=~"authentication|tls"}[10m])) > 0)` $labels.cluster $labels.job $labels.instance | query }}{{ range $i, $sample := sortByLabel `broker` . }}{{ if $i }}, {{ end }}{{ with $sample.Labels.broker }}{{ if match `\pC` . }}{{ printf "%q" . }}{{ else }}{{ . }}{{ end }}{{ else }}unknown{{ end }}{{ end }}{{ else }}none contacted, because no token or password is available{{ end }}. Their partitions and groups cannot alert.'
          next_step: Find the error in the exporter's log, or run lso-exporter diagnose with its configuration.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-authentication-failed.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} fails SASL authentication or the TLS handshake
      - alert: LSOExporterUnauthorized
        expr: |
          max by (cluster, job, instance) (increase(lso_exporter_errors_total{kind="unauthorized"}[5m])) > 0
          or
          # The exporter is not authorized to look up a blocking transaction.
          max by (cluster, job, instance) (kafka_partition_blocking_transaction_info{reason=~"no_read_on_topic|no_describe_on_.*"})
          or
          # A failed scrape neither resets nor resolves the alert.
          max by (cluster, job, instance) (ALERTS{alertname="LSOExporterUnauthorized"})
          and on (job, instance) (up == 0 and max_over_time(up[2m30s]) == 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          description: Kafka denies requests of the exporter's principal. The affected topics, groups and transactions cannot alert.
          next_step: Run lso-exporter diagnose with the exporter's configuration. It prints the kafka-acls.sh commands.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-unauthorized.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} is missing a Kafka ACL
      - alert: LSOExporterReloadFailed
        expr: |
          # The reload metric has no cluster label.
          max by (cluster, job, instance) (lso_exporter_last_sweep_success)
          and on (job, instance)
          lso_exporter_config_last_reload_successful == 0
          or
          # A failed scrape neither resets nor resolves the alert.
          max by (cluster, job, instance) (ALERTS{alertname="LSOExporterReloadFailed"})
          and on (job, instance) (up == 0 and max_over_time(up[2m30s]) == 1)
        for: 10m
        labels:
          severity: warning
        annotations:
          description: The new configuration is invalid, and the previous one stays in effect. A restart would probably fail.
          next_step: Fix the errors in the exporter's log. lso-exporter config check prints them too.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-reload-failed.md
          summary: Exporter {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} could not reload its configuration
      - alert: LSOExporterConfigRejected
        expr: |
          # Without a configuration, a sidecar belongs to no cluster.
          max by (cluster, job, instance) (lso_exporter_config_last_reload_successful) == 0
          unless on (job, instance)
          lso_exporter_last_sweep_success
          or
          # A failed scrape neither resets nor resolves the alert.
          max by (cluster, job, instance) (ALERTS{alertname="LSOExporterConfigRejected"})
          and on (job, instance) (up == 0 and max_over_time(up[2m30s]) == 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          description: It keeps running so that its pod stays ready, but it monitors nothing.
          next_step: Fix the errors in the log of the lso-exporter container.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-reload-failed.md
          summary: Sidecar {{ $labels.instance }}{{ with $labels.cluster }} of cluster {{ . }}{{ end }} has no valid configuration
