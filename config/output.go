package config

import (
	"errors"
	"strconv"
)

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
	plainText("cluster", "cluster", "Value of the `cluster` label (see cluster_label) on every metric. If empty, the label is omitted. With `clusters` in the file, it selects that entry.",
		func(c *Config) *string { return &c.Cluster }, oneLine),
	choice("granularity", "granularity", "Finest level of consumer group series. `compact` has totals per topic, and group and offset series per partition only where something is wrong.",
		func(c *Config) *string { return (*string)(&c.Granularity) },
		string(GranularityPartition), string(GranularityTopic), string(GranularityGroup), string(GranularityCompact)),
}

// scrapeSettings apply to all clusters of a scrape.
var scrapeSettings = []setting{
	plainText("cluster_label", "cluster-label", "Name of the label that holds `cluster`, in metrics, rules and dashboards. Change it if Thanos, Mimir or a managed Prometheus sets a `cluster` label of its own.",
		func(c *Config) *string { return &c.Alerts.ClusterLabel }, CheckClusterLabel),
	sampleLimitSetting,
}

var sampleLimitSetting = setting{
	key: "sample_limit", flag: "sample-limit", kind: textKind, placeholder: "NUMBER",
	help: "Number of samples above which a scrape omits detail, to stay within the `sample_limit` of Prometheus. Alerts and totals are always served. 0 means no limit.",
	set: func(c *Config, texts []string) error {
		n, err := strconv.Atoi(texts[0])
		if err != nil || n < 0 {
			return errors.New("must be an integer such as 50000, or 0 for no limit")
		}
		c.SampleLimit = n
		return nil
	},
	get: func(c *Config) []string { return []string{strconv.Itoa(c.SampleLimit)} },
}

// SampleShare returns this cluster's equal share of SampleLimit, or 0 for no limit.
func (c Config) SampleShare() int {
	if c.SampleLimit == 0 {
		return 0
	}
	return max(1, c.SampleLimit/(1+c.otherClusters))
}

var compatibilitySettings = []setting{
	boolean("compatibility.kafka_exporter", "compatibility.kafka-exporter", "Also export kafka_exporter's metrics, so that its dashboards and rules keep working. They cover every partition, also with `compact`.",
		func(c *Config) *bool { return &c.Compatibility.KafkaExporter }),
}
