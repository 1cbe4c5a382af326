# Example routes and inhibitions for the alerts in docs/reference/alerts.md.
# Merge them into your Alertmanager configuration, and define the two receivers.
# Put the route below FIRST in your routes. The first match wins, so an earlier route
# for severity = "critical" would take these pages, and group them as one.
# deploy/alertmanager/receivers.yml has receivers for Slack, PagerDuty, Opsgenie and email.
# If you changed cluster_label, replace "cluster" with that name.
route:
  receiver: nobody
  routes:
    # Only our alerts, and those of the manual's recipes. The backslashes join the lines into one matcher.
    # KafkaGroupBothColoursStopped is for a recipe of 0.13.0, which take_turns replaces.
    # Alerts of your own need a line here, or a route of yours.
    - matchers:
        # names: made by go test ./alerting -update
        - "alertname =~ \"\
          KafkaCoordinatorCompleting|KafkaCoordinatorOrLeaderSlow|KafkaCoordinatorOrPartitionDown\
          |KafkaGroupBlockedByTransaction|KafkaGroupBothColoursStopped|KafkaGroupCommitsAhead\
          |KafkaGroupCommitsLost|KafkaGroupFallingBehind|KafkaGroupLSOLagOfSidecars|KafkaGroupLSOLagOffsets\
          |KafkaGroupLSOLagSeconds|KafkaGroupMassStop|KafkaGroupMayBeStopped|KafkaGroupOffsetCommitPending\
          |KafkaGroupOffsetsMoved|KafkaGroupOffsetsRemoved|KafkaGroupPartitionsUnread\
          |KafkaGroupRetentionImminent|KafkaGroupRetentionNear|KafkaGroupSkippedRecords|KafkaGroupStopped\
          |KafkaLSOStalled|KafkaLSOStalledOn.+|KafkaProducersFencing|KafkaProducersNotCommitting\
          |KafkaTransactionCompleting|KafkaTransactionDeliveryUnconfirmed|KafkaTransactionExposed\
          |KafkaTransactionHanging|KafkaTransactionNearTimeout|KafkaTransactionOverdue\
          |KafkaTransactionOwnerless|KafkaTransactionProofUnreadable|KafkaTransactionProofUnsaved\
          |KafkaTransactionTimedOut|KafkaTransactionUnchecked|KafkaTransactionUndelivered\
          |KafkaTransactionsAborting|LSOExporterAbsent|LSOExporterAlertsDropped|LSOExporterAuthenticationFailed\
          |LSOExporterBlind|LSOExporterClusterConflict|LSOExporterConfigRejected|LSOExporterDown\
          |LSOExporterIncomplete|LSOExporterOutdated|LSOExporterReloadFailed|LSOExporterRestarting\
          |LSOExporterSelectsNothing|LSOExporterShardMissing|LSOExporterStale|LSOExporterTargetBlind\
          |LSOExporterTargetDown|LSOExporterTestPage|LSOExporterTestTicket|LSOExporterUnauthorized\""
        # end of names
      receiver: kafka-tickets
      group_wait: 30s       # lets a cause arrive in time to inhibit its consequences
      group_interval: 5m
      repeat_interval: 12h
      # Each route groups by cause, so that one incident is one notification and
      # does not wait for the group_interval of another.
      routes:
        # Producers without an application name are unrelated, and so are the jobs of SeaTunnel. Each topic has its own page.
        - matchers: [alertname =~ "Kafka(LSO|Transaction|Producers).*", application =~ "other|SeaTunnel", severity = "critical"]
          group_by: [cluster, alertname, application, topic]
          receiver: kafka-pager
          group_interval: 1m
          repeat_interval: 2h
        # A deadline or a loss is a notification of its own. PagerDuty and Opsgenie would
        # otherwise add it to an acknowledged incident, and page nobody.
        - matchers: [alertname =~ "KafkaTransactionNearTimeout|KafkaTransactionUndelivered|KafkaGroupRetentionImminent|KafkaGroupCommitsLost|KafkaGroupSkippedRecords"]
          group_by: [cluster, alertname, application, group]
          receiver: kafka-pager
          group_interval: 1m
          repeat_interval: 2h
        # The page on a stall lists the blocked groups. Their teams get a ticket only if the stall lasts.
        - matchers: [alertname = "KafkaGroupBlockedByTransaction"]
          group_by: [cluster, application]
          group_wait: 25m
        # These tickets often precede a page. They wait, so that the page can inhibit them.
        - matchers: [alertname =~ "KafkaTransactionTimedOut|KafkaTransactionsAborting|KafkaGroupOffsetCommitPending", missed_deadline != "true"]
          group_by: [cluster, application, group]
          group_wait: 9m
        # An installation can find many groups that have already stopped.
        - matchers: [alertname = "KafkaGroupMayBeStopped", never_seen = "true"]
          group_by: [cluster, alertname]
        # One deployment can replace many groups of a topic.
        - matchers: [alertname = "KafkaGroupMayBeStopped"]
          group_by: [cluster, topic]
        # Their records also near deletion together. Such a name has a digit in its last word, or a pod's suffix.
        - matchers: [alertname = "KafkaGroupRetentionNear", 'group =~ ".*[0-9][^-._]*|.*-[0-9b-df-hj-np-tv-xz]{5}([-._].*)?"']
          group_by: [cluster, alertname]
        # A transaction spans partitions and topics.
        - matchers: [alertname =~ "Kafka(LSO|Transaction|Producers).*"]
          group_by: [cluster, application]
          routes:
            - {matchers: [severity = "critical"], receiver: kafka-pager, repeat_interval: 2h, group_interval: 1m}
        - matchers: [alertname =~ "KafkaGroup.*"]
          group_by: [cluster, group]
          routes:
            - &page {matchers: [severity = "critical"], receiver: kafka-pager, repeat_interval: 2h}
        # A Kafka fault that spreads to the coordinators gets the label affects, and pages again.
        - group_by: [cluster, alertname, job, affects]
          routes: [*page]

# Only a critical alert may inhibit a critical one. Otherwise a ticket would replace a page.
inhibit_rules:
  # If all exporters are down, do not report each one.
  - source_matchers: [alertname = "LSOExporterDown"]
    target_matchers: [alertname = "LSOExporterTargetDown"]
    equal: [cluster]

  # A Kafka fault explains what the exporters cannot read. It never inhibits LSOExporterBlind,
  # because the loss of all brokers must page again.
  - source_matchers: [alertname = "KafkaCoordinatorOrPartitionDown"]
    target_matchers: [alertname =~ "LSOExporterTargetBlind|LSOExporterIncomplete"]
    equal: [cluster]

  # Reading nothing implies incomplete sweeps.
  - source_matchers: [alertname = "LSOExporterBlind"]
    target_matchers: [alertname = "LSOExporterIncomplete"]
    equal: [cluster]
  - source_matchers: [alertname = "LSOExporterTargetBlind"]
    target_matchers: [alertname = "LSOExporterIncomplete"]
    equal: [cluster, job, instance]

  # These failures explain incomplete sweeps.
  - source_matchers: [alertname =~ "LSOExporterUnauthorized|LSOExporterAuthenticationFailed|LSOExporterStale"]
    target_matchers: [alertname =~ "LSOExporterIncomplete|LSOExporterTargetBlind"]
    equal: [cluster, job, instance]

  # Groups that stop together are one incident. The label marks only the groups that it counted.
  - source_matchers: [alertname = "KafkaGroupMassStop"]
    target_matchers: [alertname = "KafkaGroupStopped", mass_stop = "true"]
    equal: [cluster]

  # The page on a producer that commits nothing covers its aborts and timeouts. A missed deadline
  # is news, because the end of its page would read as a rescue.
  - source_matchers: [alertname = "KafkaProducersNotCommitting"]
    target_matchers: [alertname =~ "KafkaTransactionTimedOut|KafkaTransactionsAborting", missed_deadline != "true"]
    equal: [cluster, application, topic]
  - source_matchers: [alertname = "KafkaGroupStopped"]
    target_matchers: [alertname =~ "KafkaTransactionTimedOut|KafkaTransactionsAborting", missed_deadline != "true"]
    equal: [cluster, application]

  # A group that has stopped or lost records also lags. An exporter omits those tickets itself,
  # but the page may come from another one.
  - source_matchers: [alertname =~ "KafkaGroupStopped|KafkaGroupCommitsLost"]
    target_matchers: [alertname =~ "KafkaGroupMayBeStopped|KafkaGroupLSOLagOffsets|KafkaGroupLSOLagSeconds|KafkaGroupLSOLagOfSidecars|KafkaGroupFallingBehind|KafkaGroupOffsetCommitPending"]
    equal: [cluster, group, topic]

receivers:
  - name: nobody
  - name: kafka-tickets
    webhook_configs:
      - url: http://127.0.0.1:9095/tickets
  - name: kafka-pager
    webhook_configs:
      - url: http://127.0.0.1:9095/pager
