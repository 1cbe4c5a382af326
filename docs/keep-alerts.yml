# Keeps only the metrics that the alert rules read. Add it to the exporter's scrape job.
# Dropping a metric can silence an alert, so read docs/guides/scaling.md first.
# The backslashes join the lines into one regular expression. make generate writes this file.
metric_relabel_configs:
  - action: keep
    source_labels: [__name__]
    regex: "\
      kafka_alert_cleared_offset\
      |kafka_alert_due_after_seconds\
      |kafka_alert_gap_end_offset\
      |kafka_alert_limit_seconds\
      |kafka_alert_pause_seconds\
      |kafka_alert_seconds\
      |kafka_alert_settled_info\
      |kafka_fault_deadline_timestamp_seconds\
      |kafka_fault_missing_broker_info\
      |kafka_fault_partitions\
      |kafka_fault_unseen_info\
      |kafka_fault_waiting_info\
      |kafka_group_dormant\
      |kafka_group_members\
      |kafka_group_running\
      |kafka_partition_blocking_transaction_info\
      |lso_exporter_alerts_current\
      |lso_exporter_cluster_info\
      |lso_exporter_config_last_reload_successful\
      |lso_exporter_errors_total\
      |lso_exporter_hidden_topic_info\
      |lso_exporter_last_sweep_success\
      |lso_exporter_last_sweep_timestamp_seconds\
      |lso_exporter_partitions_read\
      |lso_exporter_requests_total\
      |lso_exporter_selection_empty\
      |lso_exporter_shard_info\
      |lso_exporter_sweep_interval_seconds\
      |lso_exporter_sweeps_total\
      |process_start_time_seconds\
      "
