# Printed by "lso-exporter rules". docs/reference/alerts.md lists the settings.
groups:
  - name: lso-exporter-partitions
    rules:
      - record: lso_exporter:stale
        expr: |
          time() - max by(cluster,job,instance) (lso_exporter_last_sweep_timestamp_seconds) > 150
          unless time() - max by(cluster,job,instance) (lso_exporter_last_sweep_timestamp_seconds)
            <= 3 * max by(cluster,job,instance) (lso_exporter_sweep_interval_seconds)
      - record: lso_exporter:namespace
        expr: |
          # The namespace of a sidecar that watches it. A producer's takes precedence.
          topk by(cluster,group,topic,partition) (1, max by(cluster,group,topic,partition,namespace) (
            label_replace(
              2 * group by(cluster,group,topic,partition,job) (kafka_condition_seconds{job=~"(.+)/.+-lso-exporter"} and on(job) lso_exporter_scope_partitions{reason=~"topic|transactional_id"} > 0)
              or group by(cluster,group,topic,partition,job) (kafka_condition_seconds{job=~"(.+)/.+-lso-exporter"})
              or group by(cluster,group,topic,job) (kafka_group_unread_offsets{job=~"(.+)/.+-lso-exporter"}), "namespace", "$1", "job", "(.+)/.+-lso-exporter"
            )
          ))
      - record: lso_exporter:blind
        expr: |
          # Clusters whose exporters are all down, stale or without a broker.
          max by(cluster) (lso_exporter:past_target and on(job,instance) up)
          unless on(cluster) (
            (
              max_over_time(lso_exporter_partitions_read[1m30s]) > 0
              or max_over_time(lso_exporter_last_sweep_success[1m30s]) > 0
            )
            unless on(cluster,job,instance) lso_exporter:stale
          )
      - record: lso_exporter:sighted
        expr: |
          max by(cluster,job,instance) (lso_exporter_partitions_read > 0 or lso_exporter_last_sweep_success > 0)
          unless on(cluster,job,instance) lso_exporter:stale
      - record: lso_exporter:witness
        expr: |
          # The last report of a condition. Its own value continues while its exporter is blind and no other reports it.
          max by(cluster,condition,group,topic,partition,job,instance) (
            time() * group by(cluster,condition,group,topic,partition,job,instance) (
              (kafka_condition_seconds{condition=~"stalled|near_timeout|hanging|ownerless|overdue|completing|blocked|stopped|not_recovered|may_be_stopped|pending_commit|ahead|lost|lag_offsets|lag_seconds|partitions_unread|offsets_removed|skipped|retention_near|retention_imminent|falling_behind", verdict=""} or kafka_condition_seconds{condition=~"stalled|near_timeout|hanging|ownerless|overdue|completing|blocked|stopped|not_recovered|may_be_stopped|pending_commit|ahead|lost|lag_offsets|lag_seconds|partitions_unread|offsets_removed|skipped|retention_near|retention_imminent|falling_behind", verdict!="", episode!=""})
              unless on(cluster,job,instance) lso_exporter:stale
              and on(cluster) count by(cluster) (lso_exporter:past_target) > 1
            )
            or on(cluster,condition,group,topic,partition) (
              (
                lso_exporter:witness > time() - 300
                or lso_exporter:witness and on(job) (
                  (up{job=~".*lso-exporter"} or lso_exporter_last_sweep_success or up == 0 and on(job,instance) lso_exporter:past_target)
                  unless on(job,instance) lso_exporter:sighted
                )
              )
              unless on(cluster,job,instance) lso_exporter:sighted
            )
          )
      - record: lso_exporter:unobserved
        expr: |
          max by(cluster,condition,group,topic,partition) (
            lso_exporter:witness < time() - 90
            and on(job) (
              (up{job=~".*lso-exporter"} or lso_exporter_last_sweep_success or up == 0 and on(job,instance) lso_exporter:past_target)
              unless on(job,instance) last_over_time(lso_exporter:sighted[1m30s])
            )
          )
      - record: lso_exporter:start
        expr: |
          min by(cluster,condition,group,topic,partition,broker,episode,topic_id) (
            timestamp(kafka_condition_seconds{condition=~"stalled|overdue|completing|blocked", episode!=""})
            - (
              kafka_condition_seconds{condition=~"stalled|overdue|completing|blocked", episode!=""} > 90
              or kafka_condition_seconds{condition=~"stalled|overdue|completing|blocked", episode!="", verdict!="ongoing"}
            )
            unless on(cluster,job,instance) lso_exporter:stale
          )
        labels:
          of: transactions
      - record: lso_exporter:episode_start
        expr: |
          min by(cluster,condition,group,topic,partition,broker,episode) (
            lso_exporter:first_start{condition=~"stalled|overdue|completing|blocked"}
            and on(cluster,condition,group,topic,partition,broker,episode,topic_id) (
              kafka_condition_seconds{condition=~"stalled|overdue|completing|blocked", episode!=""}
              or max by(cluster,condition,group,topic,partition,broker,episode) (kafka_condition_seconds{condition=~"stalled|overdue|completing|blocked", episode!=""})
            )
            or lso_exporter:first_start{condition=~"stalled|overdue|completing|blocked"}
            and on(cluster,condition,group,topic,partition,broker,episode) kafka_condition_seconds{condition=~"stalled|overdue|completing|blocked", episode!="", topic_id=""}
          )
      - record: lso_exporter:due_since
        expr: |
          time() * group by(cluster,condition,group,topic,partition,broker,episode,topic_id,application) (
            last_over_time(kafka_condition_seconds{condition=~"stalled|near_timeout|hanging|ownerless|overdue|completing|blocked", episode!="", application!=""}[5m])
            or on(cluster,condition,group,topic,partition,broker,episode) kafka_condition_seconds{condition=~"stalled|near_timeout|hanging|ownerless|overdue|completing|blocked", episode!=""}
          )
          and on(cluster,condition,group,topic,partition,broker,episode) (
            max by(cluster,condition,group,topic,partition,broker,episode) (
              (
                # The age since an earlier exporter saw it begin, if that is more.
                timestamp(kafka_condition_seconds{condition="stalled", episode!=""})
                  - on(cluster,condition,group,topic,partition,broker,episode) group_left() max by(cluster,condition,group,topic,partition,broker,episode) (lso_exporter:episode_start)
                  > kafka_condition_seconds{condition="stalled", episode!=""}
                or kafka_condition_seconds{condition="stalled", episode!=""}
              )
              unless on(cluster,job,instance) lso_exporter:stale
            ) > 600
            unless on(cluster,condition,group,topic,partition,broker,episode) (
              # Learned cadence excuses it, unless the threshold is below its default.
              max by(cluster,condition,group,topic,partition,broker,episode,allowance) (max_over_time(kafka_condition_seconds{condition="stalled", allowance!="", episode!=""}[5m]))
              <= on(cluster,allowance) group_left() max by(cluster,allowance) (
                kafka_condition_allowance_seconds{allowance=~"application/.*"}
                or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"application/.*"}
                or on(cluster,allowance) lso_exporter:week_allowance
              )
            )
            or max by(cluster,condition,group,topic,partition,broker,episode) (
              kafka_condition_seconds{condition="near_timeout", episode!=""}
              unless on(cluster,job,instance) lso_exporter:stale
            )
            unless on(cluster,condition,group,topic,partition,broker,episode) (
              # Learned cadence excuses it, unless the threshold is below its default.
              max by(cluster,condition,group,topic,partition,broker,episode,allowance) (max_over_time(kafka_condition_seconds{condition="near_timeout", allowance!="", episode!=""}[5m]))
              <= on(cluster,allowance) group_left() max by(cluster,allowance) (
                kafka_condition_allowance_seconds{allowance=~"application/.*"}
                or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"application/.*"}
                or on(cluster,allowance) lso_exporter:week_allowance
              )
            )
            or max by(cluster,condition,group,topic,partition,broker,episode) (
              kafka_condition_seconds{condition="hanging", episode!=""}
              unless on(cluster,job,instance) lso_exporter:stale
            )
            or max by(cluster,condition,group,topic,partition,broker,episode) (
              kafka_condition_seconds{condition="ownerless", episode!=""}
              unless on(cluster,job,instance) lso_exporter:stale
            )
            or max by(cluster,condition,group,topic,partition,broker,episode) (
              (
                # The age since an earlier exporter saw it begin, if that is more.
                timestamp(kafka_condition_seconds{condition="overdue", episode!=""})
                  - on(cluster,condition,group,topic,partition,broker,episode) group_left() max by(cluster,condition,group,topic,partition,broker,episode) (lso_exporter:episode_start)
                  > kafka_condition_seconds{condition="overdue", episode!=""}
                or kafka_condition_seconds{condition="overdue", episode!=""}
              )
              unless on(cluster,job,instance) lso_exporter:stale
            ) > 60
            or max by(cluster,condition,group,topic,partition,broker,episode) (
              (
                # The age since an earlier exporter saw it begin, if that is more.
                timestamp(kafka_condition_seconds{condition="completing", episode!=""})
                  - on(cluster,condition,group,topic,partition,broker,episode) group_left() max by(cluster,condition,group,topic,partition,broker,episode) (lso_exporter:episode_start)
                  > kafka_condition_seconds{condition="completing", episode!=""}
                or kafka_condition_seconds{condition="completing", episode!=""}
              )
              unless on(cluster,job,instance) lso_exporter:stale
            ) > 60
            or max by(cluster,condition,group,topic,partition,broker,episode) (
              (
                # The age since an earlier exporter saw it begin, if that is more.
                timestamp(kafka_condition_seconds{condition="blocked", episode!=""})
                  - on(cluster,condition,group,topic,partition,broker,episode) group_left() max by(cluster,condition,group,topic,partition,broker,episode) (lso_exporter:episode_start)
                  > kafka_condition_seconds{condition="blocked", episode!=""}
                or kafka_condition_seconds{condition="blocked", episode!=""}
              )
              unless on(cluster,job,instance) lso_exporter:stale
            ) > 300
            unless on(cluster,condition,group,topic,partition,broker,episode) (
              # Learned cadence excuses it, unless the threshold is below its default.
              max by(cluster,condition,group,topic,partition,broker,episode,allowance) (max_over_time(kafka_condition_seconds{condition="blocked", allowance!="", episode!=""}[5m]))
              <= on(cluster,allowance) group_left() max by(cluster,allowance) (
                kafka_condition_allowance_seconds{allowance=~"application/.*"}
                or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"application/.*"}
                or on(cluster,allowance) lso_exporter:week_allowance
              )
            )
          )
      - record: lso_exporter:application
        expr: |
          # The application at the first alert.
          group by(cluster,group,topic,partition,application) (bottomk by(cluster,group,topic,partition) (
            1, min_over_time(lso_exporter:due_since[6h])
            and on(cluster,group,topic,partition,episode,topic_id) (
              kafka_condition_seconds{condition=~"stalled|near_timeout|hanging|ownerless|overdue|completing|blocked", episode!=""}
              or max by(cluster,group,topic,partition,episode) (kafka_condition_seconds{condition=~"stalled|near_timeout|hanging|ownerless|overdue|completing|blocked", episode!=""})
            )
          ))
      - alert: KafkaLSOStalled
        expr: |
          (
            max by(cluster,topic,partition) (
              max by(cluster,condition,group,topic,partition,broker,episode) (
                (
                  # The age since an earlier exporter saw it begin, if that is more.
                  timestamp(kafka_condition_seconds{condition="stalled", episode!=""})
                    - on(cluster,condition,group,topic,partition,broker,episode) group_left() max by(cluster,condition,group,topic,partition,broker,episode) (lso_exporter:episode_start)
                    > kafka_condition_seconds{condition="stalled", episode!=""}
                  or kafka_condition_seconds{condition="stalled", episode!=""}
                )
                unless on(cluster,job,instance) lso_exporter:stale
              ) > 600
              unless on(cluster,condition,group,topic,partition,broker,episode) (
                # Learned cadence excuses it, unless the threshold is below its default.
                max by(cluster,condition,group,topic,partition,broker,episode,allowance) (max_over_time(kafka_condition_seconds{condition="stalled", allowance!="", episode!=""}[5m]))
                <= on(cluster,allowance) group_left() max by(cluster,allowance) (
                  kafka_condition_allowance_seconds{allowance=~"application/.*"}
                  or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"application/.*"}
                  or on(cluster,allowance) lso_exporter:week_allowance
                )
              )
            )
            * on(cluster,group,topic,partition) group_left(application) group by(cluster,group,topic,partition,application) (
              topk by(cluster,group,topic,partition) (1, timestamp(lso_exporter:application))
              or on(cluster,group,topic,partition) topk by(cluster,group,topic,partition) (1, kafka_condition_seconds{condition="stalled", episode!="", application!=""})
              or on(cluster,group,topic,partition) kafka_condition_seconds{condition="stalled", episode!=""}
            )
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaLSOStalled"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,topic,partition) (kafka_condition_seconds{condition="stalled", episode!=""})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,topic,partition,application,namespace) (
            ALERTS{alertname="KafkaLSOStalled", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaLSOStalled", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"stalled"}
          )
        keep_firing_for: 4m30s
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{with printf `topk(10, max by(group) (kafka_condition_seconds{cluster=%q,topic=%q,condition="blocked"}))` (or $labels.cluster "") $labels.topic | query}}{{range $i, $s := sortByLabel `group` .}}{{if $i}}, {{end}}{{printf (or (and (match `\pC` $s.Labels.group) `%q`) `%s`) $s.Labels.group}}{{end}}{{else}}none known{{end}}'
          description: 'read_committed consumers and log compaction cannot get past the last stable offset.{{with $labels.application}} Application: {{printf "%q" .}}.{{end}}'
          last_stable_offset: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.episode}}{{else}}unknown{{end}}'
          next_step: If the producer is a two-phase sink such as Flink, restore it from its checkpoint before the deadline. An abort or a timeout loses its records. Run lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{$labels.topic}}
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/lso-stalled.md
          summary: '{{$labels.topic}}-{{$labels.partition}}{{with $labels.cluster}} in {{.}}{{end}} is stalled by an open transaction{{with $value}} ({{humanizeDuration .}}){{end}}{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,namespace=%q,condition=~"stalled"}` (or $labels.cluster "") $labels.topic $labels.partition $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}'
          transactional_id: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.transactional_id}}{{else}}unknown{{end}}'
          verdict: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.verdict}}{{else}}unknown{{end}}'
      - alert: KafkaTransactionNearTimeout
        expr: |
          (
            max by(cluster,topic,partition) (
              max by(cluster,condition,group,topic,partition,broker,episode) (
                kafka_condition_seconds{condition="near_timeout", episode!=""}
                unless on(cluster,job,instance) lso_exporter:stale
              )
              unless on(cluster,condition,group,topic,partition,broker,episode) (
                # Learned cadence excuses it, unless the threshold is below its default.
                max by(cluster,condition,group,topic,partition,broker,episode,allowance) (max_over_time(kafka_condition_seconds{condition="near_timeout", allowance!="", episode!=""}[5m]))
                <= on(cluster,allowance) group_left() max by(cluster,allowance) (
                  kafka_condition_allowance_seconds{allowance=~"application/.*"}
                  or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"application/.*"}
                  or on(cluster,allowance) lso_exporter:week_allowance
                )
              )
            )
            * on(cluster,group,topic,partition) group_left(application) group by(cluster,group,topic,partition,application) (
              topk by(cluster,group,topic,partition) (1, timestamp(lso_exporter:application))
              or on(cluster,group,topic,partition) topk by(cluster,group,topic,partition) (1, kafka_condition_seconds{condition="near_timeout", episode!="", application!=""})
              or on(cluster,group,topic,partition) kafka_condition_seconds{condition="near_timeout", episode!=""}
            )
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaTransactionNearTimeout"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,topic,partition) (kafka_condition_seconds{condition="near_timeout", episode!=""})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,topic,partition,application,namespace) (
            ALERTS{alertname="KafkaTransactionNearTimeout", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaTransactionNearTimeout", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"near_timeout"}
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{with printf `topk(10, max by(group) (kafka_condition_seconds{cluster=%q,topic=%q,condition="blocked"}))` (or $labels.cluster "") $labels.topic | query}}{{range $i, $s := sortByLabel `group` .}}{{if $i}}, {{end}}{{printf (or (and (match `\pC` $s.Labels.group) `%q`) `%s`) $s.Labels.group}}{{end}}{{else}}none known{{end}}'
          deadline: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.deadline}}{{else}}unknown{{end}}'
          description: 'read_committed consumers and log compaction cannot get past the last stable offset.{{with $labels.application}} Application: {{printf "%q" .}}.{{end}}'
          impact: The coordinator aborts the transaction at its deadline. If that has passed, check for missing records.
          last_stable_offset: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.episode}}{{else}}unknown{{end}}'
          next_step: If the producer is a two-phase sink such as Flink, restore it from its checkpoint before the deadline. An abort or a timeout loses its records. Run lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{$labels.topic}}
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/transaction-near-timeout.md
          summary: '{{$labels.topic}}-{{$labels.partition}}{{with $labels.cluster}} in {{.}}{{end}} is held by a transaction that is close to its timeout{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,namespace=%q,condition=~"near_timeout"}` (or $labels.cluster "") $labels.topic $labels.partition $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}'
          transactional_id: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.transactional_id}}{{else}}unknown{{end}}'
          verdict: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.verdict}}{{else}}unknown{{end}}'
      - alert: KafkaTransactionHanging
        expr: |
          (
            max by(cluster,topic,partition) (
              max by(cluster,condition,group,topic,partition,broker,episode) (
                kafka_condition_seconds{condition="hanging", episode!=""}
                unless on(cluster,job,instance) lso_exporter:stale
              )
            )
            * on(cluster,group,topic,partition) group_left(application) group by(cluster,group,topic,partition,application) (
              topk by(cluster,group,topic,partition) (1, timestamp(lso_exporter:application))
              or on(cluster,group,topic,partition) topk by(cluster,group,topic,partition) (1, kafka_condition_seconds{condition="hanging", episode!="", application!=""})
              or on(cluster,group,topic,partition) kafka_condition_seconds{condition="hanging", episode!=""}
            )
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaTransactionHanging"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,topic,partition) (kafka_condition_seconds{condition="hanging", episode!=""})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,topic,partition,application,namespace) (
            ALERTS{alertname="KafkaTransactionHanging", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaTransactionHanging", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"hanging"}
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{with printf `topk(10, max by(group) (kafka_condition_seconds{cluster=%q,topic=%q,condition="blocked"}))` (or $labels.cluster "") $labels.topic | query}}{{range $i, $s := sortByLabel `group` .}}{{if $i}}, {{end}}{{printf (or (and (match `\pC` $s.Labels.group) `%q`) `%s`) $s.Labels.group}}{{end}}{{else}}none known{{end}}'
          description: read_committed consumers and log compaction cannot get past the last stable offset. {{with printf `kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,condition="hanging"}` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `detail` .)).Labels.detail}}{{end}}
          impact: Its coordinator no longer tracks it here, so it will never time out. The producer's next transaction on this partition would end it with its own outcome.
          last_stable_offset: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.episode}}{{else}}unknown{{end}}'
          next_step: 'Do not abort it unless its outcome is aborted: its records may have been acknowledged as committed. Run lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{$labels.topic}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/hanging-transaction.md
          summary: '{{$labels.topic}}-{{$labels.partition}}{{with $labels.cluster}} in {{.}}{{end}} is held by a hanging transaction{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,namespace=%q,condition=~"hanging"}` (or $labels.cluster "") $labels.topic $labels.partition $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}'
          transactional_id: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.transactional_id}}{{else}}unknown{{end}}'
          verdict: hanging
      - alert: KafkaTransactionOwnerless
        expr: |
          (
            max by(cluster,topic,partition) (
              max by(cluster,condition,group,topic,partition,broker,episode) (
                kafka_condition_seconds{condition="ownerless", episode!=""}
                unless on(cluster,job,instance) lso_exporter:stale
              )
            )
            * on(cluster,group,topic,partition) group_left(application) group by(cluster,group,topic,partition,application) (
              topk by(cluster,group,topic,partition) (1, timestamp(lso_exporter:application))
              or on(cluster,group,topic,partition) topk by(cluster,group,topic,partition) (1, kafka_condition_seconds{condition="ownerless", episode!="", application!=""})
              or on(cluster,group,topic,partition) kafka_condition_seconds{condition="ownerless", episode!=""}
            )
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaTransactionOwnerless"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,topic,partition) (kafka_condition_seconds{condition="ownerless", episode!=""})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,topic,partition,application,namespace) (
            ALERTS{alertname="KafkaTransactionOwnerless", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaTransactionOwnerless", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"ownerless"}
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{with printf `topk(10, max by(group) (kafka_condition_seconds{cluster=%q,topic=%q,condition="blocked"}))` (or $labels.cluster "") $labels.topic | query}}{{range $i, $s := sortByLabel `group` .}}{{if $i}}, {{end}}{{printf (or (and (match `\pC` $s.Labels.group) `%q`) `%s`) $s.Labels.group}}{{end}}{{else}}none known{{end}}'
          description: read_committed consumers and log compaction cannot get past the last stable offset. {{with printf `kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,condition="ownerless"}` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `detail` .)).Labels.detail}}{{end}}
          impact: It will never time out.
          last_stable_offset: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.episode}}{{else}}unknown{{end}}'
          next_step: 'Do not abort it unless its outcome is aborted: its records may have been acknowledged as committed. Run lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{$labels.topic}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/ownerless-transaction.md
          summary: '{{$labels.topic}}-{{$labels.partition}}{{with $labels.cluster}} in {{.}}{{end}} is held by a transaction that no coordinator knows{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,namespace=%q,condition=~"ownerless"}` (or $labels.cluster "") $labels.topic $labels.partition $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}'
          transactional_id: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.transactional_id}}{{else}}unknown{{end}}'
          verdict: ownerless
      - alert: KafkaTransactionOverdue
        expr: |
          (
            max by(cluster,topic,partition) (
              max by(cluster,condition,group,topic,partition,broker,episode) (
                (
                  # The age since an earlier exporter saw it begin, if that is more.
                  timestamp(kafka_condition_seconds{condition="overdue", episode!=""})
                    - on(cluster,condition,group,topic,partition,broker,episode) group_left() max by(cluster,condition,group,topic,partition,broker,episode) (lso_exporter:episode_start)
                    > kafka_condition_seconds{condition="overdue", episode!=""}
                  or kafka_condition_seconds{condition="overdue", episode!=""}
                )
                unless on(cluster,job,instance) lso_exporter:stale
              ) > 60
            )
            * on(cluster,group,topic,partition) group_left(application) group by(cluster,group,topic,partition,application) (
              topk by(cluster,group,topic,partition) (1, timestamp(lso_exporter:application))
              or on(cluster,group,topic,partition) topk by(cluster,group,topic,partition) (1, kafka_condition_seconds{condition="overdue", episode!="", application!=""})
              or on(cluster,group,topic,partition) kafka_condition_seconds{condition="overdue", episode!=""}
            )
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaTransactionOverdue"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,topic,partition) (kafka_condition_seconds{condition="overdue", episode!=""})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,topic,partition,application,namespace) (
            ALERTS{alertname="KafkaTransactionOverdue", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaTransactionOverdue", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"overdue"}
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          blocked_groups: '{{with printf `topk(10, max by(group) (kafka_condition_seconds{cluster=%q,topic=%q,condition="blocked"}))` (or $labels.cluster "") $labels.topic | query}}{{range $i, $s := sortByLabel `group` .}}{{if $i}}, {{end}}{{printf (or (and (match `\pC` $s.Labels.group) `%q`) `%s`) $s.Labels.group}}{{end}}{{else}}none known{{end}}'
          description: read_committed consumers and log compaction cannot get past the last stable offset. {{with printf `kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,condition="overdue"}` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `detail` .)).Labels.detail}}{{end}}
          impact: Its coordinator has not aborted it. Usually the coordinator cannot write to __transaction_state.
          last_stable_offset: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.episode}}{{else}}unknown{{end}}'
          next_step: A two-phase sink such as Flink loses these records in the abort, which follows as soon as the coordinator recovers. Save them first, as the runbook describes. Run lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{$labels.topic}}
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/overdue-transaction.md
          summary: '{{$labels.topic}}-{{$labels.partition}}{{with $labels.cluster}} in {{.}}{{end}} is held by a transaction that is past its deadline{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,namespace=%q,condition=~"overdue"}` (or $labels.cluster "") $labels.topic $labels.partition $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}'
          transactional_id: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.transactional_id}}{{else}}unknown{{end}}'
          verdict: overdue
      - alert: KafkaTransactionCompleting
        expr: |
          (
            max by(cluster,topic,partition) (
              max by(cluster,condition,group,topic,partition,broker,episode) (
                (
                  # The age since an earlier exporter saw it begin, if that is more.
                  timestamp(kafka_condition_seconds{condition="completing", episode!=""})
                    - on(cluster,condition,group,topic,partition,broker,episode) group_left() max by(cluster,condition,group,topic,partition,broker,episode) (lso_exporter:episode_start)
                    > kafka_condition_seconds{condition="completing", episode!=""}
                  or kafka_condition_seconds{condition="completing", episode!=""}
                )
                unless on(cluster,job,instance) lso_exporter:stale
              ) > 60
            )
            * on(cluster,group,topic,partition) group_left(application) group by(cluster,group,topic,partition,application) (
              topk by(cluster,group,topic,partition) (1, timestamp(lso_exporter:application))
              or on(cluster,group,topic,partition) topk by(cluster,group,topic,partition) (1, kafka_condition_seconds{condition="completing", episode!="", application!=""})
              or on(cluster,group,topic,partition) kafka_condition_seconds{condition="completing", episode!=""}
            )
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaTransactionCompleting"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,topic,partition) (kafka_condition_seconds{condition="completing", episode!=""})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,topic,partition,application,namespace) (
            ALERTS{alertname="KafkaTransactionCompleting", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaTransactionCompleting", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"completing"}
          )
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          blocked_groups: '{{with printf `topk(10, max by(group) (kafka_condition_seconds{cluster=%q,topic=%q,condition="blocked"}))` (or $labels.cluster "") $labels.topic | query}}{{range $i, $s := sortByLabel `group` .}}{{if $i}}, {{end}}{{printf (or (and (match `\pC` $s.Labels.group) `%q`) `%s`) $s.Labels.group}}{{end}}{{else}}none known{{end}}'
          description: The transaction was committed or aborted, but its marker is not yet written or replicated.
          last_stable_offset: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.episode}}{{else}}unknown{{end}}'
          next_step: Compare the partition's in-sync replicas with min.insync.replicas. Look for followers that have stopped fetching. Run lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{$labels.topic}}
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/completing-too-long.md
          summary: '{{$labels.topic}}-{{$labels.partition}}{{with $labels.cluster}} in {{.}}{{end}} waits for a transaction marker{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,namespace=%q,condition=~"completing"}` (or $labels.cluster "") $labels.topic $labels.partition $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}'
          transactional_id: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,topic=%q,partition=%q,verdict!=""})` (or $labels.cluster "") $labels.topic $labels.partition | query}}{{(first (sortByLabel `verdict` .)).Labels.transactional_id}}{{else}}unknown{{end}}'
          verdict: completing
      - alert: KafkaGroupBlockedByTransaction
        expr: |
          (
            max by(cluster,group,topic) (
              max by(cluster,condition,group,topic,partition,broker,episode) (
                (
                  # The age since an earlier exporter saw it begin, if that is more.
                  timestamp(kafka_condition_seconds{condition="blocked", episode!=""})
                    - on(cluster,condition,group,topic,partition,broker,episode) group_left() max by(cluster,condition,group,topic,partition,broker,episode) (lso_exporter:episode_start)
                    > kafka_condition_seconds{condition="blocked", episode!=""}
                  or kafka_condition_seconds{condition="blocked", episode!=""}
                )
                unless on(cluster,job,instance) lso_exporter:stale
              ) > 300
              unless on(cluster,condition,group,topic,partition,broker,episode) (
                # Learned cadence excuses it, unless the threshold is below its default.
                max by(cluster,condition,group,topic,partition,broker,episode,allowance) (max_over_time(kafka_condition_seconds{condition="blocked", allowance!="", episode!=""}[5m]))
                <= on(cluster,allowance) group_left() max by(cluster,allowance) (
                  kafka_condition_allowance_seconds{allowance=~"application/.*"}
                  or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"application/.*"}
                  or on(cluster,allowance) lso_exporter:week_allowance
                )
              )
            )
            * on(cluster,group,topic,partition) group_left(application) group by(cluster,group,topic,partition,application) (
              topk by(cluster,group,topic,partition) (1, timestamp(lso_exporter:application))
              or on(cluster,group,topic,partition) topk by(cluster,group,topic,partition) (1, kafka_condition_seconds{condition="blocked", episode!="", application!=""})
              or on(cluster,group,topic,partition) kafka_condition_seconds{condition="blocked", episode!=""}
            )
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupBlockedByTransaction"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,group,topic) (kafka_condition_seconds{condition="blocked", episode!=""})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,application,namespace) (
            ALERTS{alertname="KafkaGroupBlockedByTransaction", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupBlockedByTransaction", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"blocked"}
          )
        keep_firing_for: 4m
        labels:
          severity: warning
        annotations:
          description: The group has read everything up to the last stable offset.
          detail: It waits for {{with $labels.application}}the application {{printf "%q" .}}{{else}}an unknown application{{end}}.
          next_step: Do not restart its consumers, which would not help. Run lso-exporter diagnose --bootstrap-server=HOST:PORT --topic={{$labels.topic}}
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-blocked.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} is blocked by an open transaction{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"blocked"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
          transactional_id: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,group=%q,topic=%q,verdict!=""})` (or $labels.cluster "") $labels.group $labels.topic | query}}{{(first (sortByLabel `verdict` .)).Labels.transactional_id}}{{else}}unknown{{end}}'
          verdict: '{{with printf `topk by(verdict) (1, kafka_condition_seconds{cluster=%q,group=%q,topic=%q,verdict!=""})` (or $labels.cluster "") $labels.group $labels.topic | query}}{{(first (sortByLabel `verdict` .)).Labels.verdict}}{{else}}unknown{{end}}'
  - name: lso-exporter-applications
    rules:
      - alert: KafkaProducersNotCommitting
        expr: |
          max by(cluster,application) (
            last_over_time(kafka_condition_seconds{condition="not_committing"}[3m])
            unless on(cluster,job,instance) lso_exporter:stale
          ) > 0
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,application) (ALERTS{alertname="KafkaProducersNotCommitting", alertstate="firing"} and on(cluster) lso_exporter:blind)
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          description: read_committed consumers get no records from it, and their lag looks normal.
          detail: '{{with printf `kafka_condition_seconds{cluster=%q,application=%q,topic=""}` (or $labels.cluster "") $labels.application | query}}Exporter: {{(first (sortByLabel `instance` .)).Labels.instance}}.{{end}}'
          next_step: Check the application's log. If its transactions time out, make them shorter or increase transaction.timeout.ms. Run lso-exporter diagnose --exporter=HOST:PORT --application='{{reReplaceAll `'` `'\''` $labels.application}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/producers-not-committing.md
          summary: Application {{printf "%q" $labels.application}}{{with $labels.cluster}} in {{.}}{{end}} commits none of its transactions
      - record: lso_exporter:start
        expr: |
          min by(cluster,condition,application) (
            timestamp(kafka_condition_seconds{condition="timed_out"})
            - kafka_condition_seconds{condition="timed_out"}
            unless on(cluster,job,instance) lso_exporter:stale
          )
        labels:
          of: timeouts
      - alert: KafkaTransactionTimedOut
        expr: |
          time() - max by(cluster,application) (max_over_time(lso_exporter:start{condition="timed_out"}[10m])) < 600
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,application) (ALERTS{alertname="KafkaTransactionTimedOut", alertstate="firing"} and on(cluster) lso_exporter:blind)
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: The coordinator aborted it. A two-phase sink such as Flink has lost its records if they were part of a completed checkpoint.
          detail: '{{with printf `kafka_condition_seconds{cluster=%q,application=%q,topic=""}` (or $labels.cluster "") $labels.application | query}}Exporter: {{(first (sortByLabel `instance` .)).Labels.instance}}.{{end}}'
          next_step: Check that the application is running. For a two-phase sink, check its output for missing records. Run lso-exporter diagnose --exporter=HOST:PORT --application='{{reReplaceAll `'` `'\''` $labels.application}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/transaction-timed-out.md
          summary: Application {{printf "%q" $labels.application}}{{with $labels.cluster}} in {{.}}{{end}} had a transaction time out
      - alert: KafkaTransactionsAborting
        expr: |
          max by(cluster,application) (
            last_over_time(kafka_condition_seconds{condition="aborting"}[3m])
            unless on(cluster,job,instance) lso_exporter:stale
          ) > 0
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,application) (ALERTS{alertname="KafkaTransactionsAborting", alertstate="firing"} and on(cluster) lso_exporter:blind)
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: read_committed consumers get no records from it, and their lag looks normal. The usual causes are a record that always fails and a restart loop.
          detail: '{{with printf `kafka_condition_seconds{cluster=%q,application=%q,topic=""}` (or $labels.cluster "") $labels.application | query}}Exporter: {{(first (sortByLabel `instance` .)).Labels.instance}}.{{end}}'
          next_step: Look for a repeating exception in the application's log. Run lso-exporter diagnose --exporter=HOST:PORT --application='{{reReplaceAll `'` `'\''` $labels.application}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/transactions-aborting.md
          summary: Application {{printf "%q" $labels.application}}{{with $labels.cluster}} in {{.}}{{end}} keeps aborting transactions and commits none
      - alert: KafkaProducersFencing
        expr: |
          max by(cluster,application) (
            last_over_time(kafka_condition_seconds{condition="fencing"}[3m])
            unless on(cluster,job,instance) lso_exporter:stale
          ) > 0
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,application) (ALERTS{alertname="KafkaProducersFencing", alertstate="firing"} and on(cluster) lso_exporter:blind)
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: Two instances share a transactional ID, or one instance keeps replacing its producer.
          detail: '{{with printf `kafka_condition_seconds{cluster=%q,application=%q,topic=""}` (or $labels.cluster "") $labels.application | query}}Exporter: {{(first (sortByLabel `instance` .)).Labels.instance}}.{{end}}'
          next_step: Search the application's logs for ProducerFencedException. Give each instance its own transactional ID prefix. Run lso-exporter diagnose --exporter=HOST:PORT --application='{{reReplaceAll `'` `'\''` $labels.application}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/producers-fencing.md
          summary: Application {{printf "%q" $labels.application}}{{with $labels.cluster}} in {{.}}{{end}} has producers that keep fencing each other
  - name: lso-exporter-coordinators
    rules:
      - alert: KafkaCoordinatorCompleting
        expr: |
          max by(cluster,broker) (max_over_time(kafka_condition_seconds{condition="coordinator_completing"}[10m])) > 300
          and on(cluster,broker) (
            kafka_condition_seconds{condition="coordinator_completing"}
            unless on(cluster,job,instance) lso_exporter:stale
          )
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,broker) (ALERTS{alertname="KafkaCoordinatorCompleting", alertstate="firing"} and on(cluster) lso_exporter:blind)
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: It is stuck in PrepareCommit or PrepareAbort, so its producer cannot begin the next one.
          next_step: Find the transaction with kafka-transactions.sh list, and describe it. The listed partitions lack their marker. If there are none, restart the broker.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/coordinator-completing.md
          summary: Broker {{$labels.broker}}{{with $labels.cluster}} in {{.}}{{end}} has a transaction that does not complete
  - name: lso-exporter-groups
    interval: 1m
    rules:
      - record: lso_exporter:group_has_run
        expr: |
          # Groups without members that were seen running.
          max by(cluster,group) (kafka_group_dormant)
          and on(cluster,group) (
            lso_exporter:past_running
            or on(cluster,group) lso_exporter:past_running offset 1d
            or on(cluster,group) lso_exporter:past_running offset 2d
            or on(cluster,group) lso_exporter:past_running offset 3d
            or on(cluster,group) lso_exporter:past_running offset 4d
            or on(cluster,group) lso_exporter:past_running offset 5d
            or on(cluster,group) lso_exporter:past_running offset 6d
            or on(cluster,group) lso_exporter:past_running offset 1w
          )
      - record: lso_exporter:group_expected
        expr: |
          # Those of them that ran recently, or whose records have not waited for long.
          max by(cluster,group) (lso_exporter:group_has_run)
          and on(cluster,group) (lso_exporter:past_running or max by(cluster,group) (kafka_group_unread_seconds or kafka_group_topic_max_lso_lag_seconds and on(cluster,group) lso_exporter:group_has_run) <= 86400)
      - record: lso_exporter:group_allowance
        expr: |
          # The wait that cadence excuses, by this exporter or an earlier one.
          max by(cluster,allowance) (
            kafka_condition_allowance_seconds
            or (
              lso_exporter:past_allowance{allowance=~"(group/|members/|one-record/|lost/).*"}
              or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"(group/|members/|one-record/|lost/).*"} offset 1d
              or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"(group/|members/|one-record/|lost/).*"} offset 2d
              or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"(group/|members/|one-record/|lost/).*"} offset 3d
              or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"(group/|members/|one-record/|lost/).*"} offset 4d
              or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"(group/|members/|one-record/|lost/).*"} offset 5d
              or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"(group/|members/|one-record/|lost/).*"} offset 6d
              or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"(group/|members/|one-record/|lost/).*"} offset 1w
            )
          )
          and on(cluster,allowance) kafka_condition_seconds{condition=~"stopped|not_recovered|ahead|lost"}
      - record: lso_exporter:group_start
        expr: |
          # When a wait began. Its own last value carries that across exporter restarts.
          min by(cluster,condition,group,topic,episode) (
            timestamp(kafka_condition_seconds{condition=~"stopped|not_recovered|ahead|lost", episode!=""}) - kafka_condition_seconds{condition=~"stopped|not_recovered|ahead|lost", episode!=""}
            unless on(cluster,job,instance) lso_exporter:stale
            or last_over_time(lso_exporter:group_start[10m])
          )
          and on(cluster,condition,group,topic,episode) kafka_condition_seconds{condition=~"stopped|not_recovered|ahead|lost", episode!=""}
      - record: lso_exporter:group_age
        expr: |
          # How long it had lasted at its last sample, which may lack a staleness marker.
          max by(cluster,condition,group,topic,allowance) (
            (
              timestamp(kafka_condition_seconds{condition=~"stopped|not_recovered|ahead|lost", episode!=""}) - on(cluster,condition,group,topic,episode) group_left() max by(cluster,condition,group,topic,episode) (lso_exporter:group_start)
              or kafka_condition_seconds{condition=~"stopped|not_recovered|ahead|lost"}
            )
            unless on(cluster,job,instance) lso_exporter:stale
          )
      - record: lso_exporter:group_late
        expr: |
          # The part of that age that cadence does not excuse.
          max by(cluster,condition,group,topic) (
            lso_exporter:group_age - on(cluster,allowance) group_left() max by(cluster,allowance) (lso_exporter:group_allowance)
            or lso_exporter:group_age
          ) >= 0
      - record: lso_exporter:group_stop_overdue
        expr: |
          # How long a stop has been due. A group that no exporter has seen working gets more time.
          (
            max by(cluster,group,topic) (lso_exporter:group_late{condition=~"stopped|not_recovered"}) - (
              max by(cluster,group,topic) (kafka_group_provisional_allowance_seconds)
              unless on(cluster,group) (
                lso_exporter:past_cadence_known
                or on(cluster,group) lso_exporter:past_cadence_known offset 1d
                or on(cluster,group) lso_exporter:past_cadence_known offset 2d
                or on(cluster,group) lso_exporter:past_cadence_known offset 3d
                or on(cluster,group) lso_exporter:past_cadence_known offset 4d
                or on(cluster,group) lso_exporter:past_cadence_known offset 5d
                or on(cluster,group) lso_exporter:past_cadence_known offset 6d
                or on(cluster,group) lso_exporter:past_cadence_known offset 1w
              )
            )
            or max by(cluster,group,topic) (lso_exporter:group_late{condition=~"stopped|not_recovered"})
          ) - 300
          unless on(cluster,group) (kafka_group_dormant unless on(cluster,group) lso_exporter:group_expected)
      - alert: KafkaGroupStopped
        expr: |
          (
            max by(cluster,group,topic) (lso_exporter:group_age{condition=~"stopped|not_recovered"})
            and on(cluster,group,topic) (
              lso_exporter:group_stop_overdue > 0
              or lso_exporter:group_stop_overdue and on(cluster,group,topic) ALERTS{alertname="KafkaGroupStopped", alertstate="firing"}
            )
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupStopped"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,group,topic) (lso_exporter:group_stop_overdue)
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupStopped", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupStopped", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"stopped|not_recovered"}
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          description: It does not commit in time, although records are readable.
          detail: '{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}{{range printf `{__name__=~"kafka_condition_seconds|kafka_group_topic_backlog|kafka_group_topic_retention_headroom_seconds",cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}{{if eq $name `stopped` `not_recovered`}}{{$own = .}}{{else if eq $name `kafka_group_topic_backlog`}}{{$backlog = .}}{{else if eq $name `kafka_group_topic_retention_headroom_seconds`}}{{$headroom = .}}{{end}}{{end}}Run lso-exporter diagnose --exporter={{with or $own $any}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}'
          next_step: Check the application and its log. On a partition without a committed offset, a restart can skip records. If it is idle by design, add it to groups.commit_intervals; if it is retired or a mirrored copy, to alerts.ephemeral_groups. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-stopped.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} has stopped with records to read{{with $value}}, for over {{humanizeDuration .}}{{end}}{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"stopped|not_recovered"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: KafkaGroupCommitsAhead
        expr: |
          (max by(cluster,group,topic) (lso_exporter:group_late{condition="ahead"}) > 300)
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupCommitsAhead"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) (max by(cluster,group,topic) (lso_exporter:group_late{condition="ahead"}) > 300)
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupCommitsAhead", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupCommitsAhead", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"ahead"}
          )
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: The topic was re-created or truncated, or the offsets come from another cluster. The group will skip records or start over, depending on auto.offset.reset.
          detail: '{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}{{range printf `{__name__=~"kafka_condition_seconds|kafka_group_topic_backlog|kafka_group_topic_retention_headroom_seconds",cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}{{if eq $name `ahead`}}{{$own = .}}{{else if eq $name `kafka_group_topic_backlog`}}{{$backlog = .}}{{else if eq $name `kafka_group_topic_retention_headroom_seconds`}}{{$headroom = .}}{{end}}{{end}}Run lso-exporter diagnose --exporter={{with or $own $any}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}'
          next_step: Before you restart the consumers, find the cause. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/commits-ahead.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} has committed offsets above the high watermark{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"ahead"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: KafkaGroupCommitsLost
        expr: |
          (
            (
              max by(cluster,group,topic) (lso_exporter:group_late{condition="lost"}) > 300
              or max by(cluster,group,topic) (lso_exporter:group_late{condition="lost"}) and on(cluster,group,topic) ALERTS{alertname="KafkaGroupCommitsLost", alertstate="firing"}
            )
            unless on(cluster,group) (kafka_group_dormant unless on(cluster,group) lso_exporter:group_has_run)
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupCommitsLost"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,group,topic) (lso_exporter:group_late{condition="lost"})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupCommitsLost", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupCommitsLost", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"lost"}
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          description: Retention or DeleteRecords was faster than the group.
          detail: '{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}{{range printf `{__name__=~"kafka_condition_seconds|kafka_group_topic_backlog|kafka_group_topic_retention_headroom_seconds",cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}{{if eq $name `lost`}}{{$own = .}}{{else if eq $name `kafka_group_topic_backlog`}}{{$backlog = .}}{{else if eq $name `kafka_group_topic_retention_headroom_seconds`}}{{$headroom = .}}{{end}}{{end}}Run lso-exporter diagnose --exporter={{with or $own $any}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}'
          next_step: Increase retention.ms before more is lost, and get the group running. Only the source can restore the deleted records. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/commits-lost.md
          summary: 'Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} has lost records: they were deleted before it read them{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"lost"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}'
      - alert: KafkaGroupSkippedRecords
        expr: |
          (
            max by(cluster,group,topic) (
              kafka_condition_seconds{condition="skipped"}
              unless on(cluster,job,instance) lso_exporter:stale
            )
            or max by(cluster,group,topic) (min_over_time(kafka_condition_seconds{condition="skipped"}[8m55s])) < 65
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupSkippedRecords"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) (
              max by(cluster,group,topic) (
                kafka_condition_seconds{condition="skipped"}
                unless on(cluster,job,instance) lso_exporter:stale
              )
              or max by(cluster,group,topic) (min_over_time(kafka_condition_seconds{condition="skipped"}[8m55s])) < 65
            )
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupSkippedRecords", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupSkippedRecords", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"skipped"}
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          description: Deletion overtook the group, and it continued after the gap.
          detail: '{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}{{range printf `{__name__=~"kafka_condition_seconds|kafka_group_topic_backlog|kafka_group_topic_retention_headroom_seconds",cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}{{if eq $name `skipped`}}{{$own = .}}{{else if eq $name `kafka_group_topic_backlog`}}{{$backlog = .}}{{else if eq $name `kafka_group_topic_retention_headroom_seconds`}}{{$headroom = .}}{{end}}{{end}}Run lso-exporter diagnose --exporter={{with or $own $any}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}'
          next_step: Increase the retention. Rewind to the records that still exist. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/skipped-records.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} probably skipped records{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"skipped"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: KafkaGroupRetentionImminent
        expr: |
          (
            max by(cluster,group,topic) (
              kafka_condition_seconds{condition="retention_imminent"}
              unless on(cluster,job,instance) lso_exporter:stale
            )
            and on(cluster,group,topic) (kafka_condition_seconds{condition="retention_imminent", allowance!="too-early"} or ALERTS{alertname="KafkaGroupRetentionImminent", alertstate="firing"})
            unless on(cluster,group) (kafka_group_dormant unless on(cluster,group) lso_exporter:group_has_run)
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupRetentionImminent"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,group,topic) (kafka_condition_seconds{condition="retention_imminent"})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupRetentionImminent", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupRetentionImminent", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"retention_imminent"}
          )
        keep_firing_for: 4m30s
        labels:
          severity: critical
        annotations:
          description: Kafka deletes them whether or not they were read.
          detail: '{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}{{range printf `{__name__=~"kafka_condition_seconds|kafka_group_topic_backlog|kafka_group_topic_retention_headroom_seconds",cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}{{if eq $name `retention_imminent`}}{{$own = .}}{{else if eq $name `kafka_group_topic_backlog`}}{{$backlog = .}}{{else if eq $name `kafka_group_topic_retention_headroom_seconds`}}{{$headroom = .}}{{end}}{{end}}Run lso-exporter diagnose --exporter={{with or $own $any}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}'
          next_step: Increase the retention, then find out why the group is behind. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/retention-deadline.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} is about to lose unread records to retention{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"retention_imminent"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: KafkaGroupMassStop
        expr: |
          count by(cluster) (max by(cluster,group) (lso_exporter:group_stop_overdue > -30)) >= 10
          and on(cluster) (
            count by(cluster) (max by(cluster,group) (lso_exporter:group_stop_overdue > -30 < 600)) >= 10
            or ALERTS{alertname="KafkaGroupMassStop", alertstate="firing"}
          )
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster) (ALERTS{alertname="KafkaGroupMassStop", alertstate="firing"} and on(cluster) lso_exporter:blind)
        keep_firing_for: 7m
        labels:
          severity: critical
        annotations:
          description: They probably share a cause, such as a database, a deployment or a credential. Their own pages are inhibited.
          next_step: List them with the query ALERTS{alertname="KafkaGroupStopped"}, and look for what they share.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/groups-stopped.md
          summary: '{{with $value}}{{.}}{{else}}Many{{end}} groups{{with $labels.cluster}} in {{.}}{{end}} have stopped together'
      - alert: KafkaGroupOffsetCommitPending
        expr: |
          (
            max by(cluster,group,topic,partition) (max_over_time(kafka_condition_seconds{condition="pending_commit"}[10m])) > 300
            and on(cluster,group,topic,partition) (
              kafka_condition_seconds{condition="pending_commit"}
              unless on(cluster,job,instance) lso_exporter:stale
            )
            unless on(cluster,group,topic,partition) (
              # Learned cadence excuses it, unless the threshold is below its default.
              max by(cluster,group,topic,partition,allowance) (max_over_time(kafka_condition_seconds{condition="pending_commit", allowance!=""}[10m]))
              <= on(cluster,allowance) group_left() max by(cluster,allowance) (
                kafka_condition_allowance_seconds{allowance=~"(application|pending)/.*"}
                or on(cluster,allowance) lso_exporter:past_allowance{allowance=~"(application|pending)/.*"}
                or on(cluster,allowance) lso_exporter:week_allowance
              )
            )
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupOffsetCommitPending"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,group,topic,partition) (kafka_condition_seconds{condition="pending_commit"})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupOffsetCommitPending", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupOffsetCommitPending", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"pending_commit"}
          )
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: The offset was committed in a transaction that is still open on __consumer_offsets. Consumers that require stable offsets cannot start on this partition.
          detail: '{{$s := 0}}{{range printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `detail`}}{{if not .Labels.verdict}}{{$s = .Labels}}{{end}}{{end}}{{with $s}}{{.detail}} Exporter: {{.instance}}.{{end}}'
          next_step: Find that transaction. Run lso-exporter diagnose --exporter=HOST:PORT --group='{{reReplaceAll `'` `'\''` $labels.group}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/pending-offset-commits.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}-{{$labels.partition}}{{with $labels.cluster}} in {{.}}{{end}} has a pending offset commit{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,partition=%q,namespace=%q,condition=~"pending_commit"}` (or $labels.cluster "") $labels.group $labels.topic $labels.partition $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
  - name: lso-exporter-deadlines
    interval: 1m
    rules:
      - alert: KafkaGroupMayBeStopped
        expr: |
          (
            max by(cluster,group,topic) (
              kafka_condition_seconds{condition="may_be_stopped"}
              unless on(cluster,job,instance) lso_exporter:stale
            ) > 300
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupMayBeStopped"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) (
              max by(cluster,group,topic) (
                kafka_condition_seconds{condition="may_be_stopped"}
                unless on(cluster,job,instance) lso_exporter:stale
              ) > 300
            )
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupMayBeStopped", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupMayBeStopped", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"may_be_stopped"}
          )
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: It has offsets to read and does not commit. The evidence is not enough for a page.
          detail: '{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}{{range printf `{__name__=~"kafka_condition_seconds|kafka_group_topic_backlog|kafka_group_topic_retention_headroom_seconds",cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}{{if eq $name `may_be_stopped`}}{{$own = .}}{{else if eq $name `kafka_group_topic_backlog`}}{{$backlog = .}}{{else if eq $name `kafka_group_topic_retention_headroom_seconds`}}{{$headroom = .}}{{end}}{{end}}Run lso-exporter diagnose --exporter={{with or $own $any}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}'
          next_step: Check whether the application should be running. If it should, check its log. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-may-be-stopped.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} may have stopped{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"may_be_stopped"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: KafkaGroupPartitionsUnread
        expr: |
          (
            max by(cluster,group,topic) (
              kafka_condition_seconds{condition="partitions_unread"}
              unless on(cluster,job,instance) lso_exporter:stale
            ) > 300
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupPartitionsUnread"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) (
              max by(cluster,group,topic) (
                kafka_condition_seconds{condition="partitions_unread"}
                unless on(cluster,job,instance) lso_exporter:stale
              ) > 300
            )
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupPartitionsUnread", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupPartitionsUnread", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"partitions_unread"}
          )
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: They get new records, and the group commits only on the others. It may not have discovered added partitions.
          detail: '{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}{{range printf `{__name__=~"kafka_condition_seconds|kafka_group_topic_backlog|kafka_group_topic_retention_headroom_seconds",cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}{{if eq $name `partitions_unread`}}{{$own = .}}{{else if eq $name `kafka_group_topic_backlog`}}{{$backlog = .}}{{else if eq $name `kafka_group_topic_retention_headroom_seconds`}}{{$headroom = .}}{{end}}{{end}}Run lso-exporter diagnose --exporter={{with or $own $any}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}'
          next_step: With auto.offset.reset=latest, a restart skips these records. If it omits the partitions on purpose, add it to groups.reads_partially. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/partitions-unread.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} does not read some partitions{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"partitions_unread"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: KafkaGroupOffsetsRemoved
        expr: |
          (
            max by(cluster,group,topic) (
              kafka_condition_seconds{condition="offsets_removed"}
              unless on(cluster,job,instance) lso_exporter:stale
            )
            or max by(cluster,group,topic) (min_over_time(kafka_condition_seconds{condition="offsets_removed"}[8m55s])) < 65
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupOffsetsRemoved"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) (
              max by(cluster,group,topic) (
                kafka_condition_seconds{condition="offsets_removed"}
                unless on(cluster,job,instance) lso_exporter:stale
              )
              or max by(cluster,group,topic) (min_over_time(kafka_condition_seconds{condition="offsets_removed"}[8m55s])) < 65
            )
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupOffsetsRemoved", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupOffsetsRemoved", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"offsets_removed"}
          )
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          description: They expired or were deleted. Its consumers will skip records or start over, depending on auto.offset.reset.
          detail: '{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}{{range printf `{__name__=~"kafka_condition_seconds|kafka_group_topic_backlog|kafka_group_topic_retention_headroom_seconds",cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}{{if eq $name `offsets_removed`}}{{$own = .}}{{else if eq $name `kafka_group_topic_backlog`}}{{$backlog = .}}{{else if eq $name `kafka_group_topic_retention_headroom_seconds`}}{{$headroom = .}}{{end}}{{end}}Run lso-exporter diagnose --exporter={{with or $own $any}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}'
          next_step: If the group is retired, do nothing. Otherwise restore the offsets before its consumers start. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/offsets-removed.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} has lost its committed offsets{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"offsets_removed"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: KafkaGroupRetentionNear
        expr: |
          (
            max by(cluster,group,topic) (
              kafka_condition_seconds{condition="retention_near"}
              unless on(cluster,job,instance) lso_exporter:stale
            )
            and on(cluster,group,topic) (kafka_condition_seconds{condition="retention_near", allowance!="too-early"} or ALERTS{alertname="KafkaGroupRetentionNear", alertstate="firing"})
            unless on(cluster,group) (kafka_group_dormant unless on(cluster,group) lso_exporter:group_has_run)
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupRetentionNear"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,group,topic) (kafka_condition_seconds{condition="retention_near"})
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupRetentionNear", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupRetentionNear", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"retention_near"}
          )
        keep_firing_for: 4m
        labels:
          severity: warning
        annotations:
          description: Kafka deletes them whether or not they were read.
          detail: '{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}{{range printf `{__name__=~"kafka_condition_seconds|kafka_group_topic_backlog|kafka_group_topic_retention_headroom_seconds",cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}{{if eq $name `retention_near`}}{{$own = .}}{{else if eq $name `kafka_group_topic_backlog`}}{{$backlog = .}}{{else if eq $name `kafka_group_topic_retention_headroom_seconds`}}{{$headroom = .}}{{end}}{{end}}Run lso-exporter diagnose --exporter={{with or $own $any}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}'
          next_step: Increase the retention, then find out why the group is behind. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/retention-deadline.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} has unread records near the end of their retention{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"retention_near"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: KafkaGroupFallingBehind
        expr: |
          (
            max by(cluster,group,topic) (
              kafka_condition_seconds{condition="falling_behind"}
              unless on(cluster,job,instance) lso_exporter:stale
            )
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupFallingBehind"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) (
              max by(cluster,group,topic) (
                kafka_condition_seconds{condition="falling_behind"}
                unless on(cluster,job,instance) lso_exporter:stale
              )
            )
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupFallingBehind", alertstate="firing"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupFallingBehind", alertstate="firing"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"falling_behind"}
          )
        keep_firing_for: 2m30s
        labels:
          severity: warning
        annotations:
          description: It reads more slowly than records arrive.
          detail: '{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}{{range printf `{__name__=~"kafka_condition_seconds|kafka_group_topic_backlog|kafka_group_topic_retention_headroom_seconds",cluster=%q,group=%q,topic=%q}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}{{if eq $name `falling_behind`}}{{$own = .}}{{else if eq $name `kafka_group_topic_backlog`}}{{$backlog = .}}{{else if eq $name `kafka_group_topic_retention_headroom_seconds`}}{{$headroom = .}}{{end}}{{end}}Run lso-exporter diagnose --exporter={{with or $own $any}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}'
          next_step: Add consumers, or look for a hot key. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/falling-behind.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} is falling behind{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"falling_behind"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
  - name: lso-exporter-lag-1
    interval: 1m
    rules:
      - record: lso_exporter:excess_offsets
        expr: |
          max by(cluster,group,topic) (
            (
              (last_over_time(kafka_group_unread_offsets[3m]) and kafka_group_unread_offsets)
              or (last_over_time(kafka_group_topic_lso_lag[3m]) or last_over_time(kafka_group_unread_offsets[3m])) > 100000
            ) > 100000
            unless on(cluster,job,instance) lso_exporter:stale
            or sum by(cluster,group,topic) (max by(cluster,group,topic,partition) (last_over_time(kafka_group_unread_offsets{partition!=""}[3m]))) > 100000
          )
        labels:
          objective: .* 100000 10m
      - alert: KafkaGroupLSOLagOffsets
        expr: |
          (
            max by(cluster,group,topic) (lso_exporter:excess_offsets)
            unless on(cluster,group) (kafka_group_dormant unless on(cluster,group) lso_exporter:group_expected)
            unless on(cluster,group,topic) lso_exporter:explained
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupLSOLagOffsets", objective=".* 100000 10m"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,group,topic) (lso_exporter:excess_offsets)
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupLSOLagOffsets", alertstate="firing", objective=".* 100000 10m"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupLSOLagOffsets", alertstate="firing", objective=".* 100000 10m"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"lag_offsets"}
          )
        for: 5m
        keep_firing_for: 3m
        labels:
          objective: .* 100000 10m
          severity: warning
        annotations:
          description: No transaction blocks these records. The group is too slow, is working off a backlog or has stopped.
          detail: '{{$own := 0}}{{range printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,condition="lag_offsets"}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$own = .}}{{end}}Run lso-exporter diagnose --exporter={{with $own}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}'
          next_step: Compare the group's consume rate with the topic's produce rate. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-lag.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} is {{with $value}}{{.}}{{else}}too many{{end}} offsets behind the last stable offset; its objective is 100000{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"lag_offsets"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - record: lso_exporter:excess_seconds
        expr: |
          max by(cluster,group,topic) (
            (
              (last_over_time(kafka_group_unread_seconds[3m]) and kafka_group_unread_seconds)
              or (last_over_time(kafka_group_topic_max_lso_lag_seconds[3m]) or last_over_time(kafka_group_unread_seconds[3m])) > 600
            ) > 600
            unless on(cluster,job,instance) lso_exporter:stale
          )
        labels:
          objective: .* 100000 10m
      - alert: KafkaGroupLSOLagSeconds
        expr: |
          (
            max by(cluster,group,topic) (lso_exporter:excess_seconds)
            unless on(cluster,group) (kafka_group_dormant unless on(cluster,group) lso_exporter:group_expected)
            unless on(cluster,group,topic) lso_exporter:explained
          )
          * on(cluster,group,topic,partition) group_left(namespace) topk by(cluster,group,topic,partition) (1, group by(cluster,group,topic,partition,namespace) (
            ALERTS{alertname="KafkaGroupLSOLagSeconds", objective=".* 100000 10m"}
            or on(cluster,group,topic,partition) lso_exporter:namespace
            or on(cluster,group,topic,partition) max by(cluster,group,topic) (lso_exporter:excess_seconds)
          ))
          # Nothing resolves while its exporters are blind.
          or 0 * max by(cluster,group,topic,namespace) (
            ALERTS{alertname="KafkaGroupLSOLagSeconds", alertstate="firing", objective=".* 100000 10m"} and on(cluster) lso_exporter:blind
            or ALERTS{alertname="KafkaGroupLSOLagSeconds", alertstate="firing", objective=".* 100000 10m"} and on(cluster,group,topic,partition) lso_exporter:unobserved{condition=~"lag_seconds"}
          )
        for: 5m
        keep_firing_for: 4m
        labels:
          objective: .* 100000 10m
          severity: warning
        annotations:
          description: No transaction blocks these records. The group is too slow, is working off a backlog or has stopped.
          detail: '{{$own := 0}}{{range printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,condition="lag_seconds"}` (or $labels.cluster "") $labels.group $labels.topic | query | sortByLabel `instance`}}{{$own = .}}{{end}}Run lso-exporter diagnose --exporter={{with $own}}{{.Labels.instance}}{{else}}HOST:PORT{{end}} --group=''{{reReplaceAll `''` `''\''''` $labels.group}}'' for a report.{{with $own}} {{.Labels.detail}}{{end}}'
          next_step: Compare the group's consume rate with the topic's produce rate. Run the diagnose command in the alert's detail.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-lag.md
          summary: Group {{printf "%q" $labels.group}} on {{$labels.topic}}{{with $labels.cluster}} in {{.}}{{end}} has a readable record that is {{with $value}}{{humanizeDuration .}}{{else}}too{{end}} old; its objective is 10m{{if $labels.namespace}}{{with printf `kafka_condition_seconds{cluster=%q,group=%q,topic=%q,namespace=%q,condition=~"lag_seconds"}` (or $labels.cluster "") $labels.group $labels.topic $labels.namespace | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
  - name: lso-exporter-exporter
    rules:
      - alert: LSOExporterDown
        expr: |
          max by(cluster) (
            lso_exporter:past_target{job!~"(.+)/.+-lso-exporter"}
            or lso_exporter:past_target and on(job) up
          )
          unless on(cluster) lso_exporter_last_sweep_success
          or on() absent(lso_exporter_last_sweep_success) and on() (up{job=~".*lso-exporter"} == 0 unless on(job,instance) lso_exporter:past_target)
        for: 5m
        labels:
          severity: critical
        annotations:
          description: None can be scraped, so no other alert can fire for it.
          next_step: Check the target's error in Prometheus, then the exporter's process and log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-down.md
          summary: No exporter monitors {{with $labels.cluster}}cluster {{.}}{{else}}the cluster{{end}}
      - alert: LSOExporterAbsent
        expr: |
          absent(lso_exporter:past_target) unless on() (up{job=~".*lso-exporter"} == 0 unless on(job,instance) lso_exporter:past_target)
          # Sidecars do not replace a standalone exporter.
          or 0 * max by(cluster) (lso_exporter:past_target{job!~"(.+)/.+-lso-exporter"})
          and on(cluster) lso_exporter_last_sweep_success{job=~"(.+)/.+-lso-exporter"}
          unless on(cluster) (lso_exporter:past_target{job!~"(.+)/.+-lso-exporter"} and on(job,instance) up)
        for: 1h
        labels:
          severity: warning
        annotations:
          description: '{{if $value}}The rules are loaded, but no other alert can fire.{{else}}One ran within a day. Now only what sidecars watch can alert.{{end}}'
          next_step: Install an exporter, or check the scrape configuration.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-down.md
          summary: Prometheus has found no {{if not $value}}standalone {{end}}exporter of {{with $labels.cluster}}cluster {{.}}{{else}}the cluster{{end}}
      - alert: LSOExporterTargetDown
        expr: |
          label_replace(
            (
              max by(cluster,job,instance) (lso_exporter:past_target and on(job,instance) (up == 0 or up{job=~".*lso-exporter"} unless on(job,instance) (lso_exporter_last_sweep_success or lso_exporter_config_last_reload_successful)))
              or max by(job,instance) (up{job=~".*lso-exporter"} unless on(job,instance) (lso_exporter_last_sweep_success or lso_exporter_config_last_reload_successful) unless on(job,instance) lso_exporter:past_target)
            )
            unless on(job,instance) (
              last_over_time(lso_exporter_last_sweep_success[5m])
              or last_over_time(lso_exporter_config_last_reload_successful[5m])
            )
            # It is old enough, or its whole job has been failing.
            and on(job,instance) (
              up offset 5m
              or up{job=~".*lso-exporter"} and on(job) (
                last_over_time(up{job=~".*lso-exporter"}[5m] offset 5m) unless on(job) (
                  last_over_time(lso_exporter_last_sweep_success[10m])
                  or last_over_time(lso_exporter_config_last_reload_successful[10m])
                )
              )
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter"
          )
        labels:
          severity: warning
        annotations:
          description: Its metrics are missing, unless another exporter has them.
          next_step: Check the target's error in Prometheus, then network policies and the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-down.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} cannot be scraped{{if $labels.namespace}}{{with printf `up{job=%q,instance=%q}` $labels.job $labels.instance | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: LSOExporterBlind
        expr: |
          max by(cluster) (
            last_over_time(lso_exporter_partitions_read[2m30s])
            unless on(cluster,job,instance) lso_exporter:stale
          ) == 0
          # A cluster without topics is not an error.
          and (max by(cluster) (last_over_time(lso_exporter_last_sweep_success[2m30s])) == 0
            or max by(cluster) (last_over_time(lso_exporter_selection_empty[2m30s])))
        for: 5m
        labels:
          severity: critical
        annotations:
          description: The brokers are unreachable or reject the exporter, or its filter or scope selects nothing.
          next_step: Check that the brokers are up. The exporter's log names the cause.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-incomplete.md
          summary: No exporter reads any offsets of {{with $labels.cluster}}cluster {{.}}{{else}}the cluster{{end}}
      - alert: LSOExporterTargetBlind
        expr: |
          label_replace(
            max by(cluster,job,instance) (last_over_time(lso_exporter_partitions_read[2m30s])) == 0 and on(job,instance) up
            unless on(cluster,job,instance) lso_exporter:stale
            unless on(job,instance) (
              max_over_time(lso_exporter_partitions_read[5m]) > 0
              or max_over_time(lso_exporter_last_sweep_success[5m]) > 0
            )
            # It is old enough, or its whole job has been failing.
            and on(job,instance) (
              lso_exporter_last_sweep_success offset 5m
              or lso_exporter_last_sweep_success and on(job) (
                last_over_time(lso_exporter_last_sweep_success[5m] offset 5m) unless on(job) (
                  max_over_time(lso_exporter_partitions_read[10m]) > 0
                  or max_over_time(lso_exporter_last_sweep_success[10m]) > 0
                )
              )
            )
            # Otherwise LSOExporterBlind fires.
            and on(cluster) (
              max by(cluster) (lso_exporter:sighted)
              and on(cluster) lso_exporter:sighted offset 1m30s
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter"
          )
        labels:
          severity: warning
        annotations:
          description: It cannot reach the brokers, although other exporters do. What only it watches cannot alert.
          next_step: Check network policies and its credentials. Its log names the cause.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-incomplete.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} reads no offsets{{if $labels.namespace}}{{with printf `up{job=%q,instance=%q}` $labels.job $labels.instance | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: LSOExporterSelectsNothing
        expr: |
          label_replace(
            max by(cluster,job,selection) (last_over_time(lso_exporter_selection_empty[2m30s]))
            # One idle sidecar among several is normal.
            unless on(cluster,job) (
              lso_exporter_partitions_read > 0
              unless on(cluster,job,instance) lso_exporter_selection_empty
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter"
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          description: The job monitors nothing, so its alerts cannot fire.
          next_step: Compare the settings with the rejected names in the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-selects-nothing.md
          summary: 'Job {{$labels.job}}{{with $labels.cluster}} in {{.}}{{end}}: the {{$labels.selection}} settings select nothing'
      - record: lso_exporter:shards_incomplete
        expr: |
          max by(cluster,shards) (lso_exporter_shard_info)
          unless count_values by(cluster) ("shards", count by(cluster,shards) (max by(cluster,shards,shard) (lso_exporter_shard_info)))
      - alert: LSOExporterShardMissing
        expr: |
          max by(cluster,shards,shard) (
            lso_exporter:past_shard unless on(cluster,shards,shard) lso_exporter_shard_info
            and on(cluster,shards) lso_exporter:shards_incomplete
            or lso_exporter:shards_incomplete
            unless on(cluster,shards) (lso_exporter:past_shard unless on(cluster,shards,shard) lso_exporter_shard_info)
          )
        for: 5m
        labels:
          severity: critical
        annotations:
          description: Its topics and groups have no metrics and cannot alert. The other shards do not take them over.
          next_step: Check the shard's pod and its target in Prometheus.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-shard-missing.md
          summary: '{{with $labels.shard}}Shard {{.}}{{else}}A shard{{end}}{{with $labels.cluster}} in {{.}}{{end}} is missing (shard.count is {{$labels.shards}})'
      - alert: LSOExporterClusterConflict
        expr: |
          count by(cluster_id) (max by(cluster,cluster_id) (lso_exporter_cluster_info)) > 1 and on(cluster_id) lso_exporter_cluster_info
          or count by(cluster) (max by(cluster,cluster_id) (lso_exporter_cluster_info)) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          description: '{{if $labels.cluster_id}}Each of its incidents alerts once per name.{{else}}Their topics and groups are confused, and one''s alert can hide another''s.{{end}}'
          next_step: Query lso_exporter_cluster_info. Give all exporters of one Kafka cluster the same cluster setting, and no other exporter.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-cluster-conflict.md
          summary: '{{with $labels.cluster_id}}The Kafka cluster {{.}} has several names{{else}}Several Kafka clusters have {{with $labels.cluster}}the name {{.}}{{else}}no name{{end}}{{end}}'
      - alert: LSOExporterStale
        expr: |
          (
            max by(cluster,job,instance) (lso_exporter:stale)
            or max by(cluster,job,instance) (lso_exporter_last_sweep_success)
            unless on(cluster,job,instance) lso_exporter_last_sweep_timestamp_seconds
          )
          * on(cluster,job,instance) group_left(namespace) topk by(cluster,job,instance) (1, group by(cluster,job,instance,namespace) (
            ALERTS{alertname="LSOExporterStale"}
            or on(cluster,job,instance) label_replace(
              max by(cluster,job,instance) (lso_exporter:stale)
              or max by(cluster,job,instance) (lso_exporter_last_sweep_success)
              unless on(cluster,job,instance) lso_exporter_last_sweep_timestamp_seconds, "namespace", "$1", "job", "(.+)/.+-lso-exporter"
            )
          ))
        for: 1m
        keep_firing_for: 1m
        labels:
          severity: critical
        annotations:
          description: No sweep has ended in the last 2m30s. Other alerts ignore this exporter.
          next_step: Compare the clocks of Prometheus and the exporter. Then check its log and CPU usage.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-stale.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} has stale data{{if $labels.namespace}}{{with printf `up{job=%q,instance=%q}` $labels.job $labels.instance | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: LSOExporterIncomplete
        expr: label_replace(max by(cluster,job,instance) (last_over_time(lso_exporter_last_sweep_success[2m30s])) == 0, "namespace", "$1", "job", "(.+)/.+-lso-exporter")
        for: 15m
        labels:
          severity: warning
        annotations:
          description: 'The affected partitions and groups cannot alert. Errors: {{with printf `topk(10, sum by(kind) (increase(lso_exporter_errors_total{cluster=%q,job=%q,instance=%q}[10m])) > 0)` (or $labels.cluster "") $labels.job $labels.instance | query}}{{range $i, $s := sortByLabel `kind` .}}{{if $i}}, {{end}}{{$s.Labels.kind}}{{end}}{{else}}none recently{{end}}.'
          next_step: Find the error in the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-incomplete.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} has incomplete data{{if $labels.namespace}}{{with printf `up{job=%q,instance=%q}` $labels.job $labels.instance | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: LSOExporterAuthenticationFailed
        expr: |
          label_replace(
            max by(cluster,job,instance) (increase(lso_exporter_errors_total{kind=~"authentication|tls"}[5m])) > 0
            and max by(cluster,job,instance) (last_over_time(lso_exporter_last_sweep_success[2m30s])) == 0, "namespace", "$1", "job", "(.+)/.+-lso-exporter"
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          description: 'A certificate or the credentials are rejected or unavailable. Broker IDs: {{with printf `topk(10, sum by(broker) (increase(lso_exporter_requests_total{error=~"authentication|tls",cluster=%q,job=%q,instance=%q}[10m])) > 0)` (or $labels.cluster "") $labels.job $labels.instance | query}}{{range $i, $s := sortByLabel `broker` .}}{{if $i}}, {{end}}{{$s.Labels.broker}}{{end}}{{else}}none contacted{{end}}.'
          next_step: Find the error in the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-authentication-failed.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} fails SASL authentication or the TLS handshake{{if $labels.namespace}}{{with printf `up{job=%q,instance=%q}` $labels.job $labels.instance | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: LSOExporterUnauthorized
        expr: |
          label_replace(
            max by(cluster,job,instance) (increase(lso_exporter_errors_total{kind="unauthorized"}[5m])) > 0
            or max by(cluster,job,instance) (last_over_time(kafka_partition_blocking_transaction_info{reason=~"no_read_on_topic|no_describe_on_.*"}[2m30s])), "namespace", "$1", "job", "(.+)/.+-lso-exporter"
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          description: The affected topics, groups and transactions cannot alert.
          next_step: Run lso-exporter diagnose with the exporter's configuration. It prints the kafka-acls.sh commands.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-unauthorized.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} is missing a Kafka ACL{{if $labels.namespace}}{{with printf `up{job=%q,instance=%q}` $labels.job $labels.instance | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: LSOExporterReloadFailed
        expr: |
          label_replace(
            max by(cluster,job,instance) (last_over_time(lso_exporter_last_sweep_success[2m30s]))
            and on(job,instance) last_over_time(lso_exporter_config_last_reload_successful[2m30s]) == 0, "namespace", "$1", "job", "(.+)/.+-lso-exporter"
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          description: The previous one stays in effect. A restart would probably fail.
          next_step: Fix the errors in the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-reload-failed.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} could not reload its configuration{{if $labels.namespace}}{{with printf `up{job=%q,instance=%q}` $labels.job $labels.instance | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: LSOExporterConfigRejected
        expr: |
          label_replace(
            max by(cluster,job,instance) (last_over_time(lso_exporter_config_last_reload_successful[2m30s])) == 0
            unless on(job,instance) last_over_time(lso_exporter_last_sweep_success[2m30s]), "namespace", "$1", "job", "(.+)/.+-lso-exporter"
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          description: It keeps its pod ready, but monitors nothing.
          next_step: Fix the errors in the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-reload-failed.md
          summary: Sidecar {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} has no valid configuration{{if $labels.namespace}}{{with printf `up{job=%q,instance=%q}` $labels.job $labels.instance | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
      - alert: LSOExporterOutdated
        expr: |
          label_replace(
            max by(cluster,job,instance) (last_over_time(lso_exporter_last_sweep_success[2m30s]))
            unless max by(cluster,job,instance) (last_over_time(lso_exporter_conditions_info[2m30s])), "namespace", "$1", "job", "(.+)/.+-lso-exporter"
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          description: It exports no conditions, so its partitions and groups cannot alert.
          next_step: Upgrade it, or load the rules that its own version prints.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-outdated.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} is too old for these rules{{if $labels.namespace}}{{with printf `up{job=%q,instance=%q}` $labels.job $labels.instance | query | sortByLabel `pod`}}{{with (first .).Labels}}{{if .pod}} (pod {{.namespace}}/{{.pod}}){{end}}{{end}}{{end}}{{end}}
  - name: lso-exporter-history
    interval: 1m
    rules:
      - record: lso_exporter:past_cadence_known
        expr: max by(cluster,group) (last_over_time(kafka_group_cadence_known[1d]))
      - record: lso_exporter:past_allowance
        expr: max by(cluster,allowance) (last_over_time(kafka_condition_allowance_seconds[1d]))
      - record: lso_exporter:past_usual_unread
        expr: max by(cluster,group,topic) (max_over_time(kafka_group_usual_unread_seconds[1d]))
      - record: lso_exporter:past_running
        expr: max by(cluster,group) (last_over_time(kafka_group_running{group!~"(console|perf)-consumer-.*|.*[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}.*"}[1d]))
      - record: lso_exporter:past_target
        expr: max by(cluster,job,instance) (last_over_time(lso_exporter_last_sweep_success[1d]))
      - record: lso_exporter:past_shard
        expr: max by(cluster,shards,shard) (last_over_time(lso_exporter_shard_info[1d]))
      - record: lso_exporter:explained
        expr: |
          lso_exporter:past_usual_unread
          >= on(cluster,group,topic) max by(cluster,group,topic) (
            kafka_group_unread_seconds
            or last_over_time(kafka_group_topic_max_lso_lag_seconds[3m])
              and on(cluster,group,topic) lso_exporter:past_usual_unread
            or last_over_time(kafka_group_unread_seconds[3m])
          )
      - record: lso_exporter:first_start
        expr: |
          min by(cluster,condition,group,topic,partition,broker,episode,topic_id) (min_over_time(lso_exporter:start{condition=~"stalled|overdue|completing|blocked", episode!=""}[6h]))
          and on(cluster,condition,group,topic,partition,broker,episode) last_over_time(lso_exporter:start{condition=~"stalled|overdue|completing|blocked"}[15m])
        labels:
          of: transactions
      - record: lso_exporter:week_allowance
        expr: |
          max by(cluster,allowance) (
            last_over_time(lso_exporter:past_allowance{allowance=~"application/.*"}[1h] offset 1d)
            or on(cluster,allowance) last_over_time(lso_exporter:past_allowance{allowance=~"application/.*"}[1h] offset 2d)
            or on(cluster,allowance) last_over_time(lso_exporter:past_allowance{allowance=~"application/.*"}[1h] offset 3d)
            or on(cluster,allowance) last_over_time(lso_exporter:past_allowance{allowance=~"application/.*"}[1h] offset 4d)
            or on(cluster,allowance) last_over_time(lso_exporter:past_allowance{allowance=~"application/.*"}[1h] offset 5d)
            or on(cluster,allowance) last_over_time(lso_exporter:past_allowance{allowance=~"application/.*"}[1h] offset 6d)
            or on(cluster,allowance) last_over_time(lso_exporter:past_allowance{allowance=~"application/.*"}[1h] offset 1w)
          )
