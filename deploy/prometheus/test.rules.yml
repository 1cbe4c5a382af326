# Sends one page and one ticket along the real route, and writes nothing to Kafka.
# Add this file to rule_files, and remove it when both have arrived. With the chart, set rules.test.
groups:
  - name: lso-exporter-test
    rules:
      - &page
        alert: LSOExporterTestPage
        # The generated rules record lso_exporter:reading or :stale for each exporter and cluster that they cover.
        # 2: they have not recorded one that reads Kafka. The label for clusters can have any name, so this counts.
        # 3: an exporter responds, but a series that it always has does not arrive.
        # 0: an exporter reads nothing and no other is known to read its cluster, one is stale, or none has read everything.
        # 1: all is well.
        expr: |
          2 * group by (cluster) (
            lso_exporter_last_sweep_success unless on (cluster, job, instance) lso_exporter:reading{cluster!=""}
            and on (job, instance) (
              count by (job, instance) (lso_exporter_last_sweep_success > 0 or lso_exporter_partitions_read > 0)
              > (count by (job, instance) (lso_exporter:reading or lso_exporter:stale) or 0 * count by (job, instance) (lso_exporter_last_sweep_success))
            )
          )
          or on () 3 * group(
            lso_exporter_alerts_current == 1 unless on (instance) kafka_alert_seconds{id="KafkaGroupStopped//////canary"}
            or lso_exporter_last_sweep_success unless on (instance) lso_exporter_alerts_current
            or up{job=~".*lso-exporter"} == 1 unless on (instance) (lso_exporter_last_sweep_success or lso_exporter_config_last_reload_successful == 0)
          )
          or on () max(lso_exporter_last_sweep_success == 0 unless on (job, instance) lso_exporter:reading unless on (cluster) lso_exporter:reading{cluster!=""})
          or on () 0 * max(lso_exporter:stale)
          or on () max(lso_exporter_last_sweep_success)
        for: 30s # rules that were loaded with this file must be evaluated first
        labels: {severity: critical}
        annotations:
          summary: Test of lso-exporter's notifications{{ if eq $value 2.0 }}, which found no generated rules{{ else if eq $value 3.0 }}, which found that alerts are dropped{{ end }}
          next_step: >-
            {{ if eq $value 1.0 }}Nothing. The exporter reads Kafka, and its alerts reach you.
            {{- else if eq $value 0.0 }}Read the log of the exporter. Notifications reach you, but its last sweep of Kafka was incomplete or is too old.
            {{- else if eq $value 3.0 }}Notifications reach you, but the alerts of an exporter do not reach the rules, so its incidents will not page.
            Make its scrape job keep the metrics kafka_alert_seconds and lso_exporter_*, with their names and labels.
            {{- else }}Notifications reach you, but this test found no generated rules for {{ with $labels.cluster }}the cluster {{ . }}{{ else }}an exporter's cluster{{ end }}, so its incidents may not page.
            Load the output of lso-exporter rules, generated without the setting cluster.
            If you use the plain rules, this test cannot tell whether they cover it.{{ end }}
      - <<: *page
        alert: LSOExporterTestTicket
        labels: {severity: warning}
