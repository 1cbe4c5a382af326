package config

// Granularity is the finest level of group series.
type Granularity string

const (
	// GranularityPartition gives a group series per partition, per topic and
	// per group.
	GranularityPartition Granularity = "partition"
	// GranularityTopic gives a group series per topic and per group.
	GranularityTopic Granularity = "topic"
	// GranularityGroup gives a group only the series that have no topic.
	GranularityGroup Granularity = "group"
	// GranularityCompact has partition series only where something is wrong.
	GranularityCompact Granularity = "compact"
)

// Compatibility selects metrics that are served under other exporters' names.
type Compatibility struct {
	// KafkaExporter adds those of kafka_exporter.
	KafkaExporter bool
}

var generalSettings = []setting{
	text("cluster", "cluster", "Value of the `cluster` label (see cluster_label) on every metric. If empty, the label is omitted. With `clusters` in the file, it selects that entry.",
		func(c *Config) *string { return &c.Cluster }, oneLine),
	choice("granularity", "granularity", "Finest level of consumer group series. `compact` has totals per topic, and group and offset series per partition only where something is wrong.",
		func(c *Config) *string { return (*string)(&c.Granularity) },
		string(GranularityPartition), string(GranularityTopic), string(GranularityGroup), string(GranularityCompact)),
}

var compatibilitySettings = []setting{
	boolean("compatibility.kafka_exporter", "compatibility.kafka-exporter", "Also export kafka_exporter's metrics, so that its dashboards and rules keep working. They cover every partition, also with `compact`.",
		func(c *Config) *bool { return &c.Compatibility.KafkaExporter }),
}
