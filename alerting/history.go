package alerting

import "time"

const (
	// historyInterval is the evaluation interval of the rules that look far back.
	historyInterval = time.Minute
	// remembered is how far these rules look back: the shortest common retention of Prometheus.
	remembered = 24 * time.Hour
)

// The recorded series of exporters that may have gone.
const (
	pastTarget = "lso_exporter:past_target"
	pastShard  = "lso_exporter:past_shard"
)

// historyRecords returns the rules that look far back. The rules on limits renew their own last samples, so
// they need no long retention.
func (s scope) historyRecords() []Record {
	return []Record{
		s.record("limit_seen"), s.record("limit"), s.record("workload_gone"),
		{Name: pastTarget, Expr: comment("The exporters that were scraped within a day.", s.perTarget(s.last(alive, remembered)))},
		{Name: pastShard, Expr: comment("The shards that were scraped within a day.", s.maxBy(ofShard, s.last(shardInfo, remembered)))},
	}
}
