# Printed by "lso-exporter rules". docs/reference/alerts.md lists the settings.
# These rules have no thresholds on Kafka: the exporters decide when such an alert is due.
# They record only series named lso_exporter:*, and look back at most a day.
groups:
  # Reads: the exporters' alerts (kafka_alert_*), their state and health, ALERTS and the history below.
  # Records: one report of each alert as lso_exporter:alert, and the steps to it. A few series per alert.
  # Why: several exporters must raise one alert, and a restart must neither resolve nor repeat it.
  # The most urgent pages are here too, so that they do not wait for another group.
  - name: lso-exporter-pages
    interval: 1m
    rules:
      - record: lso_exporter:began
        expr: |
          # When each problem began. The label id identifies an alert, whichever exporter reports it.
          # An episode is a value in Kafka, such as the offset at which a group waits.
          min by(cluster,id,episode) (
            timestamp(kafka_alert_seconds) - kafka_alert_seconds
            # A new exporter that finds the same episode within 15 minutes continues its predecessor's wait.
            or last_over_time(lso_exporter:began{episode!=""}[15m])
              and on(cluster,id,episode) kafka_alert_due_after_seconds{episode!="",witnessed=""}
              # A report without an episode has interrupted the wait.
              unless on(cluster,id) last_over_time(lso_exporter:began{episode=""}[15m])
            # An offset does not recur, but the same brokers can fail again. Once a fault's exporter has seen
            # its end, +Inf replaces the start, so nothing continues that fault.
            or Inf + last_over_time(kafka_alert_due_after_seconds{subject="fault",episode!=""}[15m])
              and on(cluster,job,instance) lso_exporter_alerts_current == 1
          )
      - record: lso_exporter:remembered_due_after
        expr: |
          # The threshold that earlier exporters had for an alert. An exporter asks for it by the label
          # subject, until it has learned the group or application.
          min by(cluster,id,episode,subject) (
            group by(cluster,id,episode,subject) (kafka_alert_due_after_seconds{subject!=""})
            * on(cluster,subject) group_left() max by(cluster,subject) (
              # A year on a group's wait means that the limit was withdrawn.
              lso_exporter:limit{subject=~"(group|members)/.*"} < 365 * 86400 or lso_exporter:limit{subject!~"(group|members|pause|cleared)/.*"}
            )
            # An exporter that cannot decide the alert keeps its predecessor's threshold for 15 minutes.
            or on(cluster,id,episode,subject) last_over_time(kafka_alert_due_after_seconds{subject!="",episode!=""}[15m])
              and on(cluster,id,episode,subject) kafka_alert_due_after_seconds{subject!=""} == +Inf
          )
      - record: lso_exporter:overdue
        expr: |
          # The seconds since each alert became due, as of its last scrape. They are negative while it is pending.
          min by(cluster,id,episode,subject,witnessed) (
            max by(cluster,id,episode,subject,witnessed) (timestamp(kafka_alert_due_after_seconds))
            - on(cluster,id,episode) group_left() min by(cluster,id,episode) (lso_exporter:began)
            - on(cluster,id,episode,subject) group_left() min by(cluster,id,episode,subject) (
              lso_exporter:remembered_due_after or on(cluster,id,episode,subject) kafka_alert_due_after_seconds
            )
            # The longest remembered pause must be over too. It may have begun before its exporter started.
            or (
              timestamp(kafka_alert_pause_seconds) - on(cluster,id,episode) group_left() min by(cluster,id,episode) (lso_exporter:began{episode!=""})
              or kafka_alert_pause_seconds
            ) - on(cluster,pause) group_left() max by(cluster,pause) (last_over_time(lso_exporter:limit{pause!=""}[2h]) > 0)
          )
      - record: lso_exporter:due_by_memory
        expr: |
          # The alerts of new exporters that are due by a remembered threshold or a remembered start.
          group by(cluster,id) (
            lso_exporter:overdue{subject!=""} >= 0 or lso_exporter:overdue{subject="",episode!="",witnessed=""} >= 0
            # An exporter that does not know a group's pause gives the group up too soon, even before its page.
            or kafka_alert_pause_seconds{subject="lapsed"} - on(cluster,pause) group_left() max by(cluster,pause) (last_over_time(lso_exporter:limit{pause!=""}[2h]) > 0) >= 0
              # That page lasts as long as the exporter had waited when it gave up, and at most a day.
              < on(cluster,id) group_left() clamp_max(min by(cluster,id) (min_over_time(kafka_alert_pause_seconds{subject="lapsed"}[1d])), 86400)
          )
      - record: lso_exporter:firing
        expr: |
          # The alerts that fire, with the id that exporters give them.
          group by(cluster,id,group,application,team,namespace,mass_stop,never_seen) (
            label_join(
              group without(id) (ALERTS{alertstate="firing",alertname=~"Kafka.*",alertname!~"KafkaProducersNotCommitting|KafkaTransactionTimedOut|KafkaTransactionsAborting",topic!=""}),
              "id", "/", "alertname", "group", "topic", "partition", "broker", "objective"
            )
            or label_join(label_join(
              group without(id) (ALERTS{alertstate="firing",alertname=~"Kafka.*",topic=""} or ALERTS{alertstate="firing",alertname=~"KafkaProducersNotCommitting|KafkaTransactionTimedOut|KafkaTransactionsAborting"}),
              "id", "/", "alertname", "group", "topic", "partition", "broker", "objective", "application"
            ), "id", "", "id", "affects")
          )
      - record: lso_exporter:continued
        expr: |
          # The firing alerts that a new exporter reports, but needs more time to find due.
          group by(cluster,id) (
            lso_exporter:overdue{witnessed=""}
            # A wait that is five minutes short of its remembered limit is a usual wait, and no problem.
            unless (
              lso_exporter:overdue{subject!="",episode!=""} < -300 and on(cluster,subject) lso_exporter:limit{subject!~"(pause|cleared)/.*"}
              # A wait that the last exporter reported without an episode, as after an outage, may be much older.
              unless on(cluster,id) last_over_time(lso_exporter:began{episode=""}[15m])
            )
          )
          and on(cluster,id) lso_exporter:firing
          unless on(cluster,id) lso_exporter:due_by_memory
      - record: lso_exporter:reported
        expr: |
          # The exporters' reports of each alert that must fire.
          kafka_alert_seconds and on(cluster,id) (
            # An exporter's verdict stands, unless the exporter asks for a limit that is remembered,
            kafka_alert_seconds{due="true"} unless on(cluster,subject) lso_exporter:limit{subject!~"(pause|cleared)/.*"}
              # or the alert would begin within a remembered pause.
              unless on(cluster,id,job,instance) (
                kafka_alert_pause_seconds < on(cluster,pause) group_left() max by(cluster,pause) (last_over_time(lso_exporter:limit{pause!=""}[2h]) > 0)
                unless on(cluster,id) lso_exporter:firing
              )
            or lso_exporter:due_by_memory
            or lso_exporter:continued
            or kafka_alert_due_after_seconds{subject="repeat"}
          )
          # A skip that repeats a loss pages only if that loss has not. The skip is reported for ten minutes.
          unless (kafka_alert_seconds{subject="repeat"} and on(cluster,group,topic) last_over_time(lso_exporter:alert{alertname="KafkaGroupCommitsLost"}[15m]))
          # No alert on loss begins if earlier exporters have cleared all its gaps.
          unless on(cluster,id,job,instance) (
            kafka_alert_gap_end_offset
            unless on(cluster,id,job,instance) (
              kafka_alert_gap_end_offset unless kafka_alert_gap_end_offset
              <= on(cluster,subject) group_left() max by(cluster,subject) (last_over_time(lso_exporter:limit{subject=~"cleared/.*"}[2h]))
            )
            unless on(cluster,id) lso_exporter:firing
          )
      - record: lso_exporter:job_current
        expr: |
          # 1 if all of a job's exporters of a cluster read that cluster. An exporter that is down counts as 0.
          min by(cluster,job) (
            0 * lso_exporter:past_target and on(job,instance,pod) up == 0
            or lso_exporter_alerts_current
          )
      - record: lso_exporter:held
        expr: |
          # The alerts whose end no exporter can see. Each is held for up to a day, until
          lso_exporter:alert > time() - 86400
          # its own exporter reads the cluster,
          unless on(cluster,job,instance) lso_exporter_alerts_current == 1
          # or the exporters of its job do, and they include its shard,
          unless on(cluster,job,shard) (lso_exporter_alerts_current == 1 and on(cluster,job) lso_exporter:job_current == 1)
          # or any exporter does, if the alert has no job,
          unless on(cluster,job) group by(cluster) (lso_exporter_alerts_current == 1)
          # or it ends with its workload.
          unless on(cluster,job,alertname) lso_exporter:workload_gone
          # A page is held longer if a Kafka fault hides its subject from a new exporter.
          or lso_exporter:alert{severity="critical"} > time() - 86400
            and on(cluster,job,group,topic,partition) kafka_fault_unseen_info
          or lso_exporter:alert{severity="critical",group!=""} > time() - 86400
            and on(cluster,job) kafka_fault_unseen_info{topic="__consumer_offsets"}
            unless on(cluster,group) kafka_group_members
          # A new exporter needs up to five minutes to find a problem. If keep_firing_for is shorter, only the
          # process that reported an alert ends it sooner.
          or lso_exporter:alert{job!=""} > time() - 300 + 300 unless on(cluster,id) (
            lso_exporter:alert and on(cluster,job,instance) lso_exporter_alerts_current
            unless on(cluster,job,instance) resets(lso_exporter_sweeps_total[5m]) > 0
            # A crash loop and repeated timeouts are reported with gaps until the new exporter finds them due.
            unless lso_exporter:alert{due="false",alertname=~"KafkaGroupStopped|KafkaProducersNotCommitting"}
          )
      - record: lso_exporter:stopping
        expr: |
          # The stops of groups that become due within 150 s, or did so in the last 150 s. That covers a
          # rolling deployment, and leaves a later, unrelated stop its own page.
          group by(cluster,id,group,application,job) (
            kafka_alert_seconds{alertname="KafkaGroupStopped"}
            and on(cluster,id) lso_exporter:overdue > -150
            unless on(cluster,group,topic) ALERTS{alertname="KafkaGroupStopped"} offset 150s
          )
      - record: lso_exporter:mass_stop_member
        expr: |
          # The stops of a mass stop, in which ten groups become due together.
          label_replace(lso_exporter:stopping, "mass_stop", "true", "", "")
          and on(cluster) count by(cluster) (group by(cluster,group) (lso_exporter:stopping)) >= 10
          # A mass stop takes no groups after ten minutes, because its page has long been sent.
          unless on(cluster) ALERTS{alertname="KafkaGroupMassStop"} offset 10m
      - record: lso_exporter:first_labels
        expr: |
          # The labels with which an alert would begin. The first matching line gives them, and a sidecar's
          # job gives the namespace.
          topk by(cluster,id) (1, group by(cluster,id,group,application,namespace,mass_stop,never_seen) (label_replace(
            group by(cluster,id,group,application,job,mass_stop,never_seen) (
              lso_exporter:mass_stop_member
              or on(cluster,id) kafka_alert_seconds{writes="true"} # the producer's sidecar
              or on(cluster,id) kafka_alert_seconds{partial="",job=~"(.+)/.+-lso-exporter"}
              or on(cluster,id) kafka_alert_seconds{partial=""}
              or on(cluster,id) kafka_alert_seconds{partial="true"} # the transaction is not fully known
            ) unless on(cluster,id) lso_exporter:firing,
            "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )))
          # Any exporter that knows the team gives it. Exporters use another name for it, because many targets have a label team.
          * on(cluster,id) group_left(team) topk by(cluster,id) (1,
            group by(cluster,id,team) (label_replace(kafka_alert_seconds{application_team!=""}, "team", "$1", "application_team", "(.*)"))
            or on(cluster,id) group by(cluster,id) (kafka_alert_seconds{application_team=""})
          )
      - record: lso_exporter:report_with_groups
        expr: |
          # The best report on each partition that blocks groups. A producer's sidecar watches no group, so
          # its report takes the groups from another exporter.
          topk by(cluster,id) (1,
            kafka_alert_seconds{partial="",blocked_groups!=""}
            or on(cluster,id) kafka_alert_seconds{partial="",blocked_groups="",last_stable_offset!=""}
              + on(cluster,id) group_left(blocked_groups) 0 * topk by(cluster,id) (1, kafka_alert_seconds{partial="true",blocked_groups!=""})
            or on(cluster,id) kafka_alert_seconds{partial="true",blocked_groups!=""}
          )
      - record: lso_exporter:alert
        expr: |
          # The best report of each alert, with the alert's labels. The value is when it was last reported.
          # A firing alert keeps its labels, or it would page again.
          time() * topk by(cluster,id) (1, lso_exporter:firing or on(cluster,id) lso_exporter:first_labels)
          + on(cluster,id) group_right(application,team,namespace,mass_stop,never_seen) 0 * topk by(cluster,id) (1,
            (lso_exporter:report_with_groups and on(cluster,id) lso_exporter:reported{last_stable_offset!=""})
            or on(cluster,id) lso_exporter:reported{partial=""}
            or on(cluster,id) lso_exporter:reported{partial="true"}
          )
          or on(cluster,id) lso_exporter:held
      - alert: KafkaCoordinatorOrPartitionDown
        expr: topk by(cluster,affects) (1, max by(cluster,affects,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaCoordinatorOrPartitionDown"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: critical
          summary: ""
        annotations:
          deadline: '{{range printf `bottomk(1, kafka_fault_deadline_timestamp_seconds{cluster=%q})` (or $labels.cluster "") | query}}{{.Value | humanizeTimestamp}}, when a transaction of {{printf "%q" .Labels.application}} times out{{end}}'
          description: The pages of the applications that wait are delayed.
          detail: '{{$labels.detail}}'
          impact: '{{with printf `group by(group) (kafka_fault_waiting_info{group!="",cluster=%q})` (or $labels.cluster "") | query}}Waiting groups:{{range $i, $s := .}}{{if lt $i 5}}{{if $i}},{{end}} {{printf "%q" $s.Labels.group}}{{end}}{{end}}{{if gt (len .) 5}} and more, {{len .}} in all{{end}}. {{end}}{{with printf `group by(application) (kafka_fault_waiting_info{application!="",cluster=%q})` (or $labels.cluster "") | query}}Waiting producers:{{range $i, $s := .}}{{if lt $i 5}}{{if $i}},{{end}} {{printf "%q" $s.Labels.application}}{{end}}{{end}}{{if gt (len .) 5}} and more, {{len .}} in all{{end}}. {{end}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/kafka-unavailable.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaLSOStalled
        expr: |
          topk by(cluster,topic,partition) (1, max by(cluster,topic,partition,application,team,namespace,summary,next_step,transactional_id,verdict,last_stable_offset,blocked_groups,detail) (lso_exporter:alert{alertname="KafkaLSOStalled"}))
          # A stall does not begin while another exporter pages for its transaction or its application's group.
          unless on(cluster,topic,partition) ((
            lso_exporter:alert{alertname=~"KafkaTransactionNearTimeout|KafkaTransactionHanging|KafkaTransactionOwnerless|KafkaTransactionOverdue"}
            or ALERTS{alertname=~"KafkaTransactionNearTimeout|KafkaTransactionHanging|KafkaTransactionOwnerless|KafkaTransactionOverdue"}
            or lso_exporter:alert{alertname="KafkaLSOStalled"} and on(cluster,application) ALERTS{alertname="KafkaGroupStopped",application!=""}
              unless on(cluster,id) 0 * lso_exporter:alert{alertname="KafkaLSOStalled"} + on(cluster,id) group_left() min by(cluster,id) (lso_exporter:began) - 60
                > on(cluster,application) group_left() max by(cluster,application) (0 * lso_exporter:alert{alertname="KafkaGroupStopped"} + on(cluster,id) group_left() min by(cluster,id) (lso_exporter:began))
          ) unless on(cluster,topic,partition) ALERTS{alertname="KafkaLSOStalled"})
        keep_firing_for: 5m
        labels:
          blocked_groups: ""
          detail: ""
          last_stable_offset: ""
          next_step: ""
          severity: critical
          summary: ""
          transactional_id: ""
          verdict: ""
        annotations:
          blocked_groups: '{{with $labels.blocked_groups}}{{.}}{{else}}none known{{end}}'
          description: '{{$labels.detail}} read_committed consumers and log compaction cannot get past the last stable offset.'
          last_stable_offset: '{{with $labels.last_stable_offset}}{{.}}{{else}}unknown{{end}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/lso-stalled.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
          transactional_id: '{{with $labels.transactional_id}}{{.}}{{else}}unknown{{end}}'
          verdict: '{{$labels.verdict}}'
      - alert: KafkaTransactionNearTimeout
        expr: topk by(cluster,topic,partition) (1, max by(cluster,topic,partition,application,team,namespace,summary,next_step,transactional_id,verdict,last_stable_offset,blocked_groups,detail,deadline) (lso_exporter:alert{alertname="KafkaTransactionNearTimeout"}))
        keep_firing_for: 5m
        labels:
          blocked_groups: ""
          deadline: ""
          detail: ""
          last_stable_offset: ""
          next_step: ""
          severity: critical
          summary: ""
          transactional_id: ""
          verdict: ""
        annotations:
          blocked_groups: '{{with $labels.blocked_groups}}{{.}}{{else}}none known{{end}}'
          deadline: '{{$labels.deadline}}'
          description: '{{$labels.detail}} read_committed consumers and log compaction cannot get past the last stable offset.'
          impact: The coordinator aborts the transaction at its deadline. If that has passed, check for missing records.
          last_stable_offset: '{{with $labels.last_stable_offset}}{{.}}{{else}}unknown{{end}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/transaction-near-timeout.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
          transactional_id: '{{with $labels.transactional_id}}{{.}}{{else}}unknown{{end}}'
          verdict: '{{$labels.verdict}}'
      - alert: KafkaTransactionHanging
        expr: topk by(cluster,topic,partition) (1, max by(cluster,topic,partition,application,team,namespace,summary,next_step,transactional_id,verdict,last_stable_offset,blocked_groups,detail) (lso_exporter:alert{alertname="KafkaTransactionHanging"}))
        keep_firing_for: 5m
        labels:
          blocked_groups: ""
          detail: ""
          last_stable_offset: ""
          next_step: ""
          severity: critical
          summary: ""
          transactional_id: ""
          verdict: ""
        annotations:
          blocked_groups: '{{with $labels.blocked_groups}}{{.}}{{else}}none known{{end}}'
          description: '{{$labels.detail}} read_committed consumers and log compaction cannot get past the last stable offset.'
          impact: Its coordinator no longer tracks it here, so it will never time out. The producer's next transaction on this partition would end it with its own outcome.
          last_stable_offset: '{{with $labels.last_stable_offset}}{{.}}{{else}}unknown{{end}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/hanging-transaction.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
          transactional_id: '{{with $labels.transactional_id}}{{.}}{{else}}unknown{{end}}'
          verdict: '{{$labels.verdict}}'
      - alert: KafkaGroupStopped
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,mass_stop,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupStopped"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: critical
          summary: ""
        annotations:
          description: It does not commit in time, although records are readable.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-stopped.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupMassStop
        expr: |
          count by(cluster) (group by(cluster,group) (lso_exporter:firing{mass_stop="true"} or lso_exporter:first_labels{mass_stop="true"})) >= 10
          and on(cluster) (lso_exporter:alert{mass_stop="true"} or ALERTS{alertname="KafkaGroupStopped",mass_stop="true"})
        keep_firing_for: 2m
        labels:
          severity: critical
        annotations:
          description: They may share a cause, such as Kafka, a database, a deployment or a credential. Their own pages are inhibited.
          next_step: List them with the query ALERTS{mass_stop="true"}, and look for what they share.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/groups-stopped.md
          summary: '{{$value}} groups{{with $labels.cluster}} in {{.}}{{end}} have stopped together'
  # Reads: lso_exporter:alert, and kafka_alert_* to notice a scrape job that drops alerts.
  # Records: nothing.
  # Why: forwards the other pages, and the ticket on a blocked group. Mimir accepts only 20 rules in a group.
  - name: lso-exporter-other-pages
    interval: 1m
    rules:
      - alert: KafkaCoordinatorOrLeaderSlow
        expr: topk by(cluster,broker) (1, max by(cluster,broker,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaCoordinatorOrLeaderSlow"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: critical
          summary: ""
        annotations:
          description: Some of its partitions, groups or transactions cannot page.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/broker-too-slow.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaTransactionOwnerless
        expr: topk by(cluster,topic,partition) (1, max by(cluster,topic,partition,application,team,namespace,summary,next_step,transactional_id,verdict,last_stable_offset,blocked_groups,detail) (lso_exporter:alert{alertname="KafkaTransactionOwnerless"}))
        keep_firing_for: 5m
        labels:
          blocked_groups: ""
          detail: ""
          last_stable_offset: ""
          next_step: ""
          severity: critical
          summary: ""
          transactional_id: ""
          verdict: ""
        annotations:
          blocked_groups: '{{with $labels.blocked_groups}}{{.}}{{else}}none known{{end}}'
          description: '{{$labels.detail}} read_committed consumers and log compaction cannot get past the last stable offset.'
          impact: It will never time out.
          last_stable_offset: '{{with $labels.last_stable_offset}}{{.}}{{else}}unknown{{end}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/ownerless-transaction.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
          transactional_id: '{{with $labels.transactional_id}}{{.}}{{else}}unknown{{end}}'
          verdict: '{{$labels.verdict}}'
      - alert: KafkaTransactionOverdue
        expr: topk by(cluster,topic,partition) (1, max by(cluster,topic,partition,application,team,namespace,summary,next_step,transactional_id,verdict,last_stable_offset,blocked_groups,detail) (lso_exporter:alert{alertname="KafkaTransactionOverdue"}))
        keep_firing_for: 5m
        labels:
          blocked_groups: ""
          detail: ""
          last_stable_offset: ""
          next_step: ""
          severity: critical
          summary: ""
          transactional_id: ""
          verdict: ""
        annotations:
          blocked_groups: '{{with $labels.blocked_groups}}{{.}}{{else}}none known{{end}}'
          description: '{{$labels.detail}} read_committed consumers and log compaction cannot get past the last stable offset.'
          impact: Its coordinator has not aborted it. The coordinator may be unable to write to __transaction_state.
          last_stable_offset: '{{with $labels.last_stable_offset}}{{.}}{{else}}unknown{{end}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/overdue-transaction.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
          transactional_id: '{{with $labels.transactional_id}}{{.}}{{else}}unknown{{end}}'
          verdict: '{{$labels.verdict}}'
      - alert: KafkaGroupBlockedByTransaction
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,summary,next_step,transactional_id,verdict,detail) (lso_exporter:alert{alertname="KafkaGroupBlockedByTransaction"}))
        keep_firing_for: 3m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
          transactional_id: ""
          verdict: ""
        annotations:
          description: The group has read everything up to the last stable offset.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-blocked.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
          transactional_id: '{{with $labels.transactional_id}}{{.}}{{else}}unknown{{end}}'
          verdict: '{{$labels.verdict}}'
      - alert: KafkaTransactionUndelivered
        expr: topk by(cluster,topic,partition) (1, max by(cluster,topic,partition,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaTransactionUndelivered"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: critical
          summary: ""
        annotations:
          description: Their producer was told that they are committed, but read_committed consumers have skipped them.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/undelivered-records.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaProducersNotCommitting
        expr: topk by(cluster,application,topic) (1, max by(cluster,application,team,namespace,topic,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaProducersNotCommitting"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: critical
          summary: ""
        annotations:
          description: read_committed consumers get no records from that producer, and their lag can look normal.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/producers-not-committing.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupCommitsLost
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupCommitsLost"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: critical
          summary: ""
        annotations:
          description: Its committed offset is below the log start offset. Retention or DeleteRecords may have been faster than the group. Only the source can restore the deleted records.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/commits-lost.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupSkippedRecords
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupSkippedRecords"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: critical
          summary: ""
        annotations:
          description: The log start offset passed its committed offset, and its next commit was after the gap.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/skipped-records.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupRetentionImminent
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupRetentionImminent"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: critical
          summary: ""
        annotations:
          description: Kafka deletes them whether or not they were read.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/retention-deadline.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: LSOExporterAlertsDropped
        expr: |
          count by(cluster) (
            lso_exporter_alerts_current == 1
            unless on(cluster,instance) kafka_alert_seconds{id="KafkaGroupStopped//////canary"}
            or kafka_alert_due_after_seconds unless on(cluster,id) kafka_alert_seconds
          )
        for: 2m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          description: Incidents can go without a notification. Relabeling renames or drops kafka_alert_seconds, or a limit on labels discards it.
          next_step: Read the alerts on the exporter's status page, and handle those first. Then make the scrape job keep kafka_alert_seconds unchanged, or raise the label limit.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-alerts-dropped.md
          summary: Alerts on {{with $labels.cluster}}cluster {{.}}{{else}}the cluster{{end}} are dropped before they reach the rules
  # Reads: lso_exporter:alert. For undelivered records, also its past samples and kafka_alert_settled_info.
  # Records: nothing.
  # Why: forwards the warnings, and warns if a page on undelivered records ends without their delivery.
  - name: lso-exporter-tickets
    interval: 1m
    rules:
      - alert: KafkaTransactionCompleting
        expr: topk by(cluster,topic,partition) (1, max by(cluster,topic,partition,application,team,namespace,summary,next_step,transactional_id,verdict,last_stable_offset,blocked_groups,detail) (lso_exporter:alert{alertname="KafkaTransactionCompleting"}))
        keep_firing_for: 5m
        labels:
          blocked_groups: ""
          detail: ""
          last_stable_offset: ""
          next_step: ""
          severity: warning
          summary: ""
          transactional_id: ""
          verdict: ""
        annotations:
          blocked_groups: '{{with $labels.blocked_groups}}{{.}}{{else}}none known{{end}}'
          description: '{{$labels.detail}} The transaction was committed or aborted, but its marker is not yet written or replicated.'
          last_stable_offset: '{{with $labels.last_stable_offset}}{{.}}{{else}}unknown{{end}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/completing-too-long.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
          transactional_id: '{{with $labels.transactional_id}}{{.}}{{else}}unknown{{end}}'
          verdict: '{{$labels.verdict}}'
      - alert: KafkaTransactionExposed
        expr: topk by(cluster,topic,partition) (1, max by(cluster,topic,partition,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaTransactionExposed"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: read_committed consumers receive records that their producer had withdrawn. Nothing can hide them again.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exposed-records.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaTransactionUnchecked
        expr: topk by(cluster,topic,partition) (1, max by(cluster,topic,partition,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaTransactionUnchecked"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: Records may be lost or duplicated, and no other alert would say so.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/undelivered-records.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaTransactionProofUnreadable
        expr: topk by(cluster) (1, max by(cluster,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaTransactionProofUnreadable"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: Committed records may have been aborted, and no other alert would say so.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/proof-files.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaTransactionProofUnsaved
        expr: topk by(cluster) (1, max by(cluster,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaTransactionProofUnsaved"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: A restart of the exporter would lose that proof, and any page on undelivered records that rests on it.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/proof-files.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaTransactionTimedOut
        expr: topk by(cluster,application,topic) (1, max by(cluster,application,team,namespace,topic,missed_deadline,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaTransactionTimedOut"}))
        keep_firing_for: 3m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: The coordinator aborted it, so read_committed consumers never get its records.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/transaction-timed-out.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaTransactionsAborting
        expr: topk by(cluster,application,topic) (1, max by(cluster,application,team,namespace,topic,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaTransactionsAborting"}))
        keep_firing_for: 3m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: read_committed consumers get no records from it, and their lag looks normal. The usual causes are a record that always fails and a restart loop.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/transactions-aborting.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaProducersFencing
        expr: topk by(cluster,application) (1, max by(cluster,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaProducersFencing"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: Two instances may share a transactional ID and keep fencing each other, or one instance may keep replacing its producer.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/producers-fencing.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaCoordinatorCompleting
        expr: topk by(cluster,broker) (1, max by(cluster,broker,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaCoordinatorCompleting"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: It is stuck in PrepareCommit or PrepareAbort, so its producer cannot begin the next one.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/coordinator-completing.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupMayBeStopped
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,never_seen,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupMayBeStopped"}))
        keep_firing_for: 3m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: It has offsets to read and does not commit. The evidence is not enough for a page.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-may-be-stopped.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupOffsetCommitPending
        expr: topk by(cluster,group,topic,partition) (1, max by(cluster,group,topic,partition,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupOffsetCommitPending"}))
        keep_firing_for: 3m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: The offset was committed in a transaction that is still open on __consumer_offsets. Consumers that require stable offsets cannot start on this partition.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/pending-offset-commits.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupCommitsAhead
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupCommitsAhead"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: The topic may have been re-created or truncated, or the offsets may come from another cluster. The group will skip records or start over, depending on auto.offset.reset.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/commits-ahead.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupPartitionsUnread
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupPartitionsUnread"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: They get new records, and the group commits only on the others. It may not have discovered added partitions.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/partitions-unread.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupOffsetsRemoved
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupOffsetsRemoved"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: They expired or were deleted. Its consumers will skip records or start over, depending on auto.offset.reset.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/offsets-removed.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupOffsetsMoved
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupOffsetsMoved"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: Its committed offsets advanced while it had no members, as in a reset. Its consumers will not read those records.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/offsets-moved.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupRetentionNear
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupRetentionNear"}))
        keep_firing_for: 5m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: Kafka deletes them whether or not they were read.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/retention-deadline.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupFallingBehind
        expr: topk by(cluster,group,topic) (1, max by(cluster,group,topic,application,team,namespace,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupFallingBehind"}))
        keep_firing_for: 3m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: It reads more slowly than records arrive.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/falling-behind.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaTransactionDeliveryUnconfirmed
        expr: |
          topk by(cluster,topic,partition) (1, max by(cluster,topic,partition,application,team,namespace,next_step,episode) (
            last_over_time(lso_exporter:alert{alertname="KafkaTransactionUndelivered", episode!=""}[12h])
            unless on(cluster,id,episode) last_over_time(kafka_alert_settled_info[1d])
            unless on(cluster,id) lso_exporter:alert{alertname="KafkaTransactionUndelivered"}
          ))
        for: 5m
        labels:
          episode: ""
          next_step: ""
          severity: warning
        annotations:
          description: Their page resolves because no exporter reports them any more, as happens when a pod is replaced. Consumers may still lack them. This ticket lasts up to 12h, whether or not somebody has checked or delivered them.
          next_step: 'Check whether they still need delivering. Run: {{if match " Run: .*lso-exporter repair " $labels.next_step}}{{reReplaceAll "^.*? Run: " "" $labels.next_step}}{{else}}lso-exporter repair --range={{$labels.topic}}:{{$labels.partition}}:{{$labels.episode}}{{end}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/undelivered-records.md
          summary: No exporter has reported a delivery of the committed records that were aborted in {{$labels.topic}}-{{$labels.partition}}{{with $labels.cluster}} in {{.}}{{end}}
  # Reads: lso_exporter:alert.
  # Records: nothing.
  # Why: forwards the warnings on lag. They can be thousands, so they are evaluated less often.
  - name: lso-exporter-lag
    interval: 2m
    rules:
      - alert: KafkaGroupLSOLagOffsets
        expr: topk by(cluster,group,topic,objective) (1, max by(cluster,group,topic,application,team,namespace,objective,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupLSOLagOffsets"}))
        keep_firing_for: 2m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: No transaction blocks these records. The group may be too slow, may be working off a backlog or may have stopped.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-lag.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
      - alert: KafkaGroupLSOLagSeconds
        expr: topk by(cluster,group,topic,objective) (1, max by(cluster,group,topic,application,team,namespace,objective,summary,next_step,detail) (lso_exporter:alert{alertname="KafkaGroupLSOLagSeconds"}))
        keep_firing_for: 2m
        labels:
          detail: ""
          next_step: ""
          severity: warning
          summary: ""
        annotations:
          description: No transaction blocks these records. The group may be too slow, may be working off a backlog or may have stopped.
          detail: '{{$labels.detail}}'
          next_step: '{{$labels.next_step}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/group-lag.md
          summary: '{{$labels.summary}}{{with $labels.cluster}} in {{.}}{{end}}'
  # Reads: the exporters' own metrics (lso_exporter_*), their up and process_start_time_seconds, ALERTS,
  # the history below, and a few kafka_* series that show a fault, a missing ACL or a replaced label.
  # Records: which exporters are stale, which read Kafka, and which shards are incomplete. A few series per exporter.
  # Why: an exporter that is down or blind cannot say so itself.
  - name: lso-exporter-exporter
    rules:
      - record: lso_exporter:stale
        expr: |
          # The exporters whose last sweep is too old.
          max by(cluster,job,instance,pod) (timestamp(lso_exporter_last_sweep_timestamp_seconds) - lso_exporter_last_sweep_timestamp_seconds) > 120
          unless max by(cluster,job,instance,pod) (timestamp(lso_exporter_last_sweep_timestamp_seconds) - lso_exporter_last_sweep_timestamp_seconds)
            <= 120 + 3 * max by(cluster,job,instance,pod) (lso_exporter_sweep_interval_seconds)
      - record: lso_exporter:reading
        expr: |
          # The exporters whose last sweep read offsets.
          max by(cluster,job,instance,pod) (lso_exporter_partitions_read > 0 or lso_exporter_last_sweep_success > 0)
          unless on(cluster,job,instance) lso_exporter:stale
      - alert: LSOExporterDown
        expr: |
          max by(cluster) (
            lso_exporter:past_target{job!~"(.+)/.+-lso-exporter"}
            or lso_exporter:past_target and on(job) up
          )
          unless on(cluster) lso_exporter_last_sweep_success
          or on() absent(lso_exporter_last_sweep_success) and on() (up{job=~".*lso-exporter"} == 0 unless on(job,instance,pod) lso_exporter:past_target)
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
          absent(lso_exporter:past_target) unless on() (up{job=~".*lso-exporter"} == 0 unless on(job,instance,pod) lso_exporter:past_target)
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
            topk by(cluster,job,instance) (
              1,
              (
                max by(cluster,job,instance,pod) (lso_exporter:past_target and on(job,instance,pod) (up == 0 or up{job=~".*lso-exporter"} unless on(job,instance) (lso_exporter_last_sweep_success or lso_exporter_config_last_reload_successful)))
                or max by(job,instance,pod) (up{job=~".*lso-exporter"} unless on(job,instance) (lso_exporter_last_sweep_success or lso_exporter_config_last_reload_successful) unless on(job,instance,pod) lso_exporter:past_target)
              )
              unless on(job,instance) (
                last_over_time(lso_exporter_last_sweep_success[5m])
                or last_over_time(lso_exporter_config_last_reload_successful[5m])
              )
              # It is old enough, its whole job has been failing, or its alert already fires.
              and on(job,instance) (
                up offset 5m
                or up{job=~".*lso-exporter"} and on(job) (
                  last_over_time(up{job=~".*lso-exporter"}[5m] offset 5m) unless on(job) (
                    last_over_time(lso_exporter_last_sweep_success[10m])
                    or last_over_time(lso_exporter_config_last_reload_successful[10m])
                  )
                )
                or ALERTS{alertname="LSOExporterTargetDown"}
              )
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )
        labels:
          pod: ""
          severity: warning
        annotations:
          description: Its metrics are missing, unless another exporter has them.
          next_step: Check the target's error in Prometheus, then network policies and the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-down.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} cannot be scraped{{with $labels.pod}} (pod {{with $labels.namespace}}{{.}}/{{end}}{{.}}){{end}}
      - alert: LSOExporterBlind
        expr: |
          max by(cluster) (
            (lso_exporter_partitions_read or last_over_time(lso_exporter_partitions_read[2m30s]))
            unless on(cluster,job,instance) lso_exporter:stale
          ) == 0
          # A cluster without topics is not an error.
          and (max by(cluster) ((lso_exporter_last_sweep_success or last_over_time(lso_exporter_last_sweep_success[2m30s]))) == 0
            or max by(cluster) ((lso_exporter_selection_empty or last_over_time(lso_exporter_selection_empty[2m30s]))))
          # Partitions without a leader have their own page.
          unless max by(cluster) (kafka_fault_partitions)
          # A fault that remains has its own page, and this page stays open until that one has been sent.
          or 0 * max by(cluster) (ALERTS{alertname="LSOExporterBlind",alertstate="firing"}) and on(cluster) (
            kafka_alert_due_after_seconds{subject="fault"} < +Inf unless on(cluster,id) lso_exporter:firing offset 1m
          )
        for: 5m
        labels:
          severity: critical
        annotations:
          deadline: '{{range printf `bottomk(1, kafka_fault_deadline_timestamp_seconds{cluster=%q})` (or $labels.cluster "") | query}}{{.Value | humanizeTimestamp}}, when a transaction of {{printf "%q" .Labels.application}} times out{{end}}'
          description: The brokers may be unreachable, they may reject the exporter's authentication, or its filter or scope may select nothing.
          detail: '{{with printf `group by(broker) (kafka_fault_missing_broker_info{broker!="",cluster=%q})` (or $labels.cluster "") | query}}No response from the brokers:{{range $i, $s := .}}{{if lt $i 1000}}{{if $i}},{{end}} {{printf "%q" $s.Labels.broker}}{{end}}{{end}}{{if gt (len .) 1000}} and more, {{len .}} in all{{end}}. {{end}}'
          impact: '{{with printf `group by(group) (kafka_fault_waiting_info{group!="",cluster=%q})` (or $labels.cluster "") | query}}Waiting groups:{{range $i, $s := .}}{{if lt $i 5}}{{if $i}},{{end}} {{printf "%q" $s.Labels.group}}{{end}}{{end}}{{if gt (len .) 5}} and more, {{len .}} in all{{end}}. {{end}}{{with printf `group by(application) (kafka_fault_waiting_info{application!="",cluster=%q})` (or $labels.cluster "") | query}}Waiting producers:{{range $i, $s := .}}{{if lt $i 5}}{{if $i}},{{end}} {{printf "%q" $s.Labels.application}}{{end}}{{end}}{{if gt (len .) 5}} and more, {{len .}} in all{{end}}. {{end}}'
          next_step: Run lso-exporter diagnose with the exporter's configuration, which names the cause. If the brokers are down, restore them first.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-incomplete.md
          summary: 'No exporter reads any offsets of {{with $labels.cluster}}cluster {{.}}{{else}}the cluster{{end}}: {{if printf `increase(lso_exporter_errors_total{kind=~"authentication|tls",cluster=%q}[5m]) > 0` (or $labels.cluster "") | query}}authentication or the TLS handshake fails{{else}}Kafka may be down{{end}}'
      - alert: LSOExporterTargetBlind
        expr: |
          label_replace(
            topk by(cluster,job,instance) (
              1,
              max by(cluster,job,instance,pod) ((lso_exporter_partitions_read or last_over_time(lso_exporter_partitions_read[2m30s]))) == 0 and on(job,instance) up
              unless on(cluster,job,instance) lso_exporter:stale
              unless on(job,instance) (
                max_over_time(lso_exporter_partitions_read[5m]) > 0
                or max_over_time(lso_exporter_last_sweep_success[5m]) > 0
              )
              # It is old enough, its whole job has been failing, or its alert already fires.
              and on(job,instance) (
                lso_exporter_last_sweep_success offset 5m
                or lso_exporter_last_sweep_success and on(job) (
                  last_over_time(lso_exporter_last_sweep_success[5m] offset 5m) unless on(job) (
                    max_over_time(lso_exporter_partitions_read[10m]) > 0
                    or max_over_time(lso_exporter_last_sweep_success[10m]) > 0
                  )
                )
                or ALERTS{alertname="LSOExporterTargetBlind"}
              )
              # Otherwise LSOExporterBlind fires.
              and on(cluster) (
                max by(cluster) (lso_exporter:reading)
                and on(cluster) lso_exporter:reading offset 1m30s
              )
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )
        labels:
          pod: ""
          severity: warning
        annotations:
          description: It cannot reach the brokers, although other exporters do. What only it watches cannot alert.
          next_step: Check network policies and its credentials. Its log names the cause.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-incomplete.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} reads no offsets{{with $labels.pod}} (pod {{with $labels.namespace}}{{.}}/{{end}}{{.}}){{end}}
      - alert: LSOExporterSelectsNothing
        expr: |
          label_replace(
            max by(cluster,job,selection) ((lso_exporter_selection_empty or last_over_time(lso_exporter_selection_empty[2m30s])))
            # One idle sidecar among several is normal.
            unless on(cluster,job) (
              lso_exporter_partitions_read > 0
              unless on(cluster,job,instance) lso_exporter_selection_empty
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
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
          # The sets of shards of which some are not scraped.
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
          # Without honor_labels, a target label replaces the exporter's label of the same name.
          or group by(cluster,target_label) (
            label_replace(last_over_time(kafka_alert_seconds{exported_id!=""}[15m]), "target_label", "id", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_episode!=""}[15m]), "target_label", "episode", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_subject!=""}[15m]), "target_label", "subject", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_alertname!=""}[15m]), "target_label", "alertname", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_severity!=""}[15m]), "target_label", "severity", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_group!=""}[15m]), "target_label", "group", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_topic!=""}[15m]), "target_label", "topic", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_partition!=""}[15m]), "target_label", "partition", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_broker!=""}[15m]), "target_label", "broker", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_objective!=""}[15m]), "target_label", "objective", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_application!=""}[15m]), "target_label", "application", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_application_team!=""}[15m]), "target_label", "application_team", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_affects!=""}[15m]), "target_label", "affects", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_missed_deadline!=""}[15m]), "target_label", "missed_deadline", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_never_seen!=""}[15m]), "target_label", "never_seen", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_due!=""}[15m]), "target_label", "due", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_partial!=""}[15m]), "target_label", "partial", "", "")
            or label_replace(last_over_time(kafka_alert_seconds{exported_writes!=""}[15m]), "target_label", "writes", "", "")
            or label_replace(last_over_time(kafka_alert_due_after_seconds{exported_witnessed!=""}[15m]), "target_label", "witnessed", "", "")
            or label_replace(last_over_time(kafka_alert_limit_seconds{exported_group!=""}[15m]), "target_label", "group", "", "")
            or label_replace(last_over_time(kafka_alert_limit_seconds{exported_application!=""}[15m]), "target_label", "application", "", "")
            or label_replace(last_over_time(kafka_alert_limit_seconds{exported_pause!=""}[15m]), "target_label", "pause", "", "")
            or label_replace(last_over_time(kafka_alert_limit_seconds{exported_started!=""}[15m]), "target_label", "started", "", "")
            or label_replace(last_over_time(kafka_alert_limit_seconds{exported_declared!=""}[15m]), "target_label", "declared", "", "")
            or label_replace(last_over_time(kafka_alert_limit_seconds{exported_mature!=""}[15m]), "target_label", "mature", "", "")
            or label_replace(last_over_time(lso_exporter_shard_info{exported_shard!=""}[15m]), "target_label", "shard", "", "")
            or label_replace(last_over_time(lso_exporter_shard_info{exported_shards!=""}[15m]), "target_label", "shards", "", "")
            or label_replace(last_over_time(lso_exporter_cluster_info{exported_cluster_id!=""}[15m]), "target_label", "cluster_id", "", "")
            or label_replace(last_over_time(lso_exporter_selection_empty{exported_selection!=""}[15m]), "target_label", "selection", "", "")
            or label_replace(last_over_time(lso_exporter_errors_total{exported_kind!=""}[15m]), "target_label", "kind", "", "")
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          description: '{{with $labels.target_label}}The rules need this label, so alerts can be lost.{{else}}{{if $labels.cluster_id}}Each of its incidents alerts once per name.{{else}}Their topics and groups are confused, and one''s alert can hide another''s.{{end}}{{end}}'
          next_step: '{{with $labels.target_label}}Set honor_labels: true in the scrape job, or remove that target label. Until then, read the alerts on the exporter''s status page.{{else}}Query lso_exporter_cluster_info. Give all exporters of one Kafka cluster the same cluster setting, and no other exporter.{{end}}'
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-cluster-conflict.md
          summary: '{{with $labels.target_label}}A target label replaces the exporter''s label {{.}}{{with $labels.cluster}} in {{.}}{{end}}: set honor_labels{{else}}{{with $labels.cluster_id}}The Kafka cluster {{.}} has several names{{else}}Several Kafka clusters have {{with $labels.cluster}}the name {{.}}{{else}}no name{{end}}{{end}}{{end}}'
      - alert: LSOExporterStale
        expr: |
          label_replace(
            topk by(cluster,job,instance) (
              1,
              max by(cluster,job,instance,pod) (lso_exporter:stale)
              or max by(cluster,job,instance,pod) (lso_exporter_last_sweep_success)
              unless on(cluster,job,instance) lso_exporter_last_sweep_timestamp_seconds
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )
        for: 1m
        keep_firing_for: 1m
        labels:
          pod: ""
          severity: critical
        annotations:
          description: No sweep has ended for too long, so it finds no new problem.
          next_step: Compare the clocks of Prometheus and the exporter. Then check its log and CPU usage.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-stale.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} has stale data{{with $labels.pod}} (pod {{with $labels.namespace}}{{.}}/{{end}}{{.}}){{end}}
      - alert: LSOExporterRestarting
        expr: |
          label_replace(
            max by(cluster,job) (
              max by(cluster,job,instance,pod) ((lso_exporter_last_sweep_success or last_over_time(lso_exporter_last_sweep_success[2m30s]))) and on(job,instance) (
                resets(lso_exporter_sweeps_total[40m]) >= 4 and resets(lso_exporter_sweeps_total[10m]) > 0
                or changes(process_start_time_seconds{job=~".*lso-exporter"}[40m]) >= 4 and changes(process_start_time_seconds{job=~".*lso-exporter"}[10m]) > 0
              )
            )
            # Or new targets keep replacing it. Sidecars come and go with their application.
            or max by(cluster,job) (
              count by(cluster,job,shard) (last_over_time(lso_exporter_alerts_current{job=~".*lso-exporter", job!~"(.+)/.+-lso-exporter"}[40m]) unless lso_exporter_alerts_current{job=~".*lso-exporter", job!~"(.+)/.+-lso-exporter"})
                >= 4 * count by(cluster,job,shard) (lso_exporter_alerts_current{job=~".*lso-exporter", job!~"(.+)/.+-lso-exporter"})
              unless count by(cluster,job,shard) (lso_exporter_alerts_current{job=~".*lso-exporter", job!~"(.+)/.+-lso-exporter"} and lso_exporter_alerts_current{job=~".*lso-exporter", job!~"(.+)/.+-lso-exporter"} offset 10m)
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          description: It does not run for long enough to find every problem, so pages can be missed.
          next_step: Find out why its process ends. If it is killed for its memory, raise the limit.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-restarting.md
          summary: An exporter of job {{$labels.job}}{{with $labels.cluster}} in {{.}}{{end}} keeps restarting
      - alert: LSOExporterIncomplete
        expr: |
          label_replace(
            topk by(cluster,job,instance) (
              1,
              (max by(cluster,job,instance,pod) ((lso_exporter_last_sweep_success or last_over_time(lso_exporter_last_sweep_success[2m30s]))) == 0)
              # The broker with the most failed requests.
              * on(cluster,job,instance) group_left(broker) topk by(cluster,job,instance) (
                1, sum by(cluster,job,instance,broker) (
                  increase(lso_exporter_requests_total{error!~"none|api_missing", broker!="seed"}[10m])) > 0
              )
              or on(cluster,job,instance) max by(cluster,job,instance,pod) ((lso_exporter_last_sweep_success or last_over_time(lso_exporter_last_sweep_success[2m30s]))) == 0
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )
        for: 15m
        labels:
          broker: ""
          pod: ""
          severity: warning
        annotations:
          description: The affected partitions and groups cannot alert.
          next_step: Find the error in the exporter's log. lso_exporter_errors_total counts them by kind.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-incomplete.md
          summary: 'Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} has incomplete data{{with $labels.broker}}: requests to broker {{.}} are too slow or fail{{end}}{{with $labels.pod}} (pod {{with $labels.namespace}}{{.}}/{{end}}{{.}}){{end}}'
      - alert: LSOExporterAuthenticationFailed
        expr: |
          label_replace(
            topk by(cluster,job,instance) (
              1,
              max by(cluster,job,instance,pod) (
                increase(lso_exporter_errors_total{kind=~"authentication|tls"}[5m]) > 0
                  or lso_exporter_errors_total{kind=~"authentication|tls"} > lso_exporter_errors_total{kind=~"authentication|tls"} offset 4m30s
              )
              and max by(cluster,job,instance,pod) ((lso_exporter_last_sweep_success or last_over_time(lso_exporter_last_sweep_success[2m30s]))) == 0
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )
        for: 5m
        labels:
          pod: ""
          severity: warning
        annotations:
          description: A certificate or the credentials are rejected or unavailable.
          next_step: Find the error in the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-authentication-failed.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} fails SASL authentication or the TLS handshake{{with $labels.pod}} (pod {{with $labels.namespace}}{{.}}/{{end}}{{.}}){{end}}
      - alert: LSOExporterUnauthorized
        expr: |
          label_replace(
            topk by(cluster,job,instance) (
              1,
              max by(cluster,job,instance,pod,topic) (lso_exporter_hidden_topic_info)
              or on(cluster,job,instance) max by(cluster,job,instance,pod) (
                increase(lso_exporter_errors_total{kind="unauthorized"}[5m]) > 0
                  or lso_exporter_errors_total{kind="unauthorized"} > lso_exporter_errors_total{kind="unauthorized"} offset 4m30s
              )
              or on(cluster,job,instance) max by(cluster,job,instance,pod) ((kafka_partition_blocking_transaction_info{reason=~"no_read_on_topic|no_describe_on_.*"} or last_over_time(kafka_partition_blocking_transaction_info{reason=~"no_read_on_topic|no_describe_on_.*"}[2m30s])))
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )
        for: 5m
        labels:
          pod: ""
          severity: warning
          topic: ""
        annotations:
          description: Some incidents may page later, or not at all. Alerts that do not need this ACL still work. If an ACL hides topics that the exporter was watching, their alerts stay open. A topic that was deleted with its ACL looks the same, so this lasts for at most a day, or until topics.exclude names it.
          next_step: Run lso-exporter diagnose with the exporter's configuration, which names the ACL. With --setup, it says which pages are lost.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-unauthorized.md
          summary: 'Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} is missing a Kafka ACL{{with $labels.topic}}: topic {{.}} is hidden from it{{end}}{{with $labels.pod}} (pod {{with $labels.namespace}}{{.}}/{{end}}{{.}}){{end}}'
      - alert: LSOExporterReloadFailed
        expr: |
          label_replace(
            topk by(cluster,job,instance) (
              1,
              max by(cluster,job,instance,pod) ((lso_exporter_last_sweep_success or last_over_time(lso_exporter_last_sweep_success[2m30s])))
              and on(job,instance) (lso_exporter_config_last_reload_successful or last_over_time(lso_exporter_config_last_reload_successful[2m30s])) == 0
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )
        for: 10m
        labels:
          pod: ""
          severity: warning
        annotations:
          description: The previous one stays in effect. A restart would probably fail.
          next_step: Fix the errors in the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-reload-failed.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} could not reload its configuration{{with $labels.pod}} (pod {{with $labels.namespace}}{{.}}/{{end}}{{.}}){{end}}
      - alert: LSOExporterConfigRejected
        expr: |
          label_replace(
            topk by(cluster,job,instance) (
              1,
              max by(cluster,job,instance,pod) ((lso_exporter_config_last_reload_successful or last_over_time(lso_exporter_config_last_reload_successful[2m30s]))) == 0
              unless on(job,instance) (lso_exporter_last_sweep_success or last_over_time(lso_exporter_last_sweep_success[2m30s]))
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )
        for: 5m
        labels:
          pod: ""
          severity: warning
        annotations:
          description: It keeps its pod ready, but monitors nothing.
          next_step: Fix the errors in the exporter's log.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-reload-failed.md
          summary: Sidecar {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} has no valid configuration{{with $labels.pod}} (pod {{with $labels.namespace}}{{.}}/{{end}}{{.}}){{end}}
      - alert: LSOExporterOutdated
        expr: |
          label_replace(
            topk by(cluster,job,instance) (
              1,
              max by(cluster,job,instance,pod) ((lso_exporter_last_sweep_success or last_over_time(lso_exporter_last_sweep_success[2m30s])))
              unless max by(cluster,job,instance,pod) ((lso_exporter_alerts_current or last_over_time(lso_exporter_alerts_current[2m30s])))
            ), "namespace", "$1", "job", "(.+)/.+-lso-exporter|.*"
          )
        for: 5m
        labels:
          pod: ""
          severity: warning
        annotations:
          description: It exports no alerts, so its partitions and groups cannot alert.
          next_step: Upgrade it, or load the rules that its own version prints. If it is current, make the scrape job keep lso_exporter_alerts_current.
          runbook_url: https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/exporter-outdated.md
          summary: Exporter {{$labels.instance}}{{with $labels.cluster}} in {{.}}{{end}} is too old for these rules{{with $labels.pod}} (pod {{with $labels.namespace}}{{.}}/{{end}}{{.}}){{end}}
  # Reads: what the exporters have learned (kafka_alert_*), which groups exist, and which targets were up.
  # Records: the limits of groups and applications, and the exporters of the last day. A few series for each.
  # Why: an exporter keeps what it learns only in memory, so Prometheus remembers that for its successor.
  - name: lso-exporter-history
    interval: 1m
    rules:
      - record: lso_exporter:limit_seen
        expr: |
          # When an exporter last had each limit on a pause, and each cleared offset. They end eight days later.
          max by(cluster,subject,group,started) (
            timestamp(kafka_alert_limit_seconds{pause!=""}) or timestamp(kafka_alert_cleared_offset)
            # A pause ends at once when an exporter knows the group well enough by itself.
            # The time is -Inf, because 0 is within eight days of the start of a promtool test.
            or -Inf * (lso_exporter:limit_seen{started!=""} > 0) and on(cluster,group) kafka_alert_limit_seconds{mature="true"}
            or last_over_time(lso_exporter:limit_seen[2h]) > time() - 8 * 86400
          )
      - record: lso_exporter:limit
        expr: |
          # How long each group or application may take, and up to which offset a group can lose no record.
          # A running exporter's value replaces a remembered value.
          max by(cluster,subject,group,application,declared,pause,started) (
            kafka_alert_limit_seconds or kafka_alert_cleared_offset
            # A group's limit is renewed while the group exists, and ends a day later.
            or on(cluster,subject) last_over_time(lso_exporter:limit{application="",declared="",subject!~"(pause|cleared)/.*"}[1d])
              and on(cluster,group) (kafka_group_running or kafka_group_dormant or kafka_alert_seconds or lso_exporter:firing)
            # An application's limit ends a day after an exporter last had the limit.
            or on(cluster,subject) last_over_time(lso_exporter:limit{application!=""}[1d])
              and on(cluster,subject) last_over_time(kafka_alert_limit_seconds{application!=""}[1d])
            # A limit on a pause is kept for each exporter, because the next one needs days to learn it.
            # Its last value is 0 once limit_seen has ended it, because the rules on pages read only this series.
            or on(cluster,subject,started) (last_over_time(lso_exporter:limit{pause!=""}[2h]) > 0)
              * on(cluster,subject,started) group_left() (
                max by(cluster,subject,started) (last_over_time(lso_exporter:limit_seen{started!=""}[2h])) > bool time() - 8 * 86400
              )
            # A cleared offset is also kept while an exporter asks for it.
            or on(cluster,subject) last_over_time(lso_exporter:limit{subject=~"cleared/.*"}[2h]) > 0
              and on(cluster,subject) (lso_exporter:limit_seen{started=""} > 0 or kafka_alert_gap_end_offset)
          )
      - record: lso_exporter:workload_gone
        expr: |
          # The alerts of sidecars that have had no pod for 15 minutes, while another exporter reads the cluster.
          # A hang and its undelivered records outlast their workload, which is often stopped for the repair.
          group by(cluster,job,alertname) (
            lso_exporter:alert{job=~"(.+)/.+-lso-exporter",alertname!~"KafkaTransaction(Hanging|Ownerless|Undelivered)"}
          )
          unless on(job) last_over_time(up{job=~"(.+)/.+-lso-exporter"}[15m])
          and on(cluster) lso_exporter_alerts_current == 1
      - record: lso_exporter:past_target
        expr: |
          # The exporters that were scraped within a day.
          max by(cluster,job,instance,pod) (last_over_time(lso_exporter_last_sweep_success[1d]))
      - record: lso_exporter:past_shard
        expr: |
          # The shards that were scraped within a day.
          max by(cluster,shards,shard) (last_over_time(lso_exporter_shard_info[1d]))
