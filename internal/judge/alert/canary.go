package alert

// CanaryID is the label id of the series that shows that an exporter's alerts reach the rules. No alert has
// it. It begins like the id of a stop without a group, which the dashboards of every release omit.
// deploy/prometheus/test.rules.yml repeats it.
const CanaryID = "KafkaGroupStopped//////canary"
