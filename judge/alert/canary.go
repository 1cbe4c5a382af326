package alert

// CanaryID is the label id of the series that shows that an exporter's alerts reach the rules. No alert has
// it, because a stop always has a group. deploy/prometheus/test.rules.yml repeats it.
const CanaryID = "KafkaGroupStopped//////canary"
