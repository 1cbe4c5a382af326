package alerting

import (
	"fmt"
	"strings"
	"time"
)

// replacedLabel holds the name of a label that a target label has replaced.
const replacedLabel = "target_label"

// replacedFor is how long a replaced label is reported after its last sample. Most labels exist only during
// an alert, which can end before the ticket fires.
const replacedFor = 15 * time.Minute

// ownLabels are the labels by which the rules identify, join or select alerts. sample_limit omits none of
// these metrics. The limits repeat two labels of the alerts, because they exist before an incident.
var ownLabels = []struct{ metric, labels string }{
	{"kafka_alert_seconds", "id episode subject alertname severity group topic partition broker objective application application_team " +
		"affects missed_deadline never_seen due partial writes"},
	{"kafka_alert_due_after_seconds", "witnessed"},
	{"kafka_alert_limit_seconds", "group application pause started declared mature"},
	{shardInfo, "shard shards"},
	{clusterInfo, "cluster_id"},
	{selectionEmpty, "selection"},
	{errorsTotal, "kind"},
}

// replacedLabels selects one series for each of ownLabels that Prometheus has renamed to exported_NAME.
// Each label has its own selector, so that the query reads no sample if the scrape job is correct.
func (s scope) replacedLabels() string {
	var renamed []string
	for _, own := range ownLabels {
		for label := range strings.FieldsSeq(own.labels) {
			series := s.last(own.metric, replacedFor, "exported_"+label+`!=""`)
			renamed = append(renamed, fmt.Sprintf(`label_replace(%s, %q, %q, "", "")`, series, replacedLabel, label))
		}
	}
	return fmt.Sprintf("group by(%s) %s", s.by(replacedLabel), block(strings.Join(renamed, "\nor ")))
}
