package alerting

import "time"

const (
	// historyInterval is the evaluation interval of the rules that look far back.
	historyInterval = time.Minute
	// remembered is how far they look back. It is the shortest common retention of Prometheus.
	remembered = 24 * time.Hour
)

// The recorded series of exporters that may have gone.
const (
	pastTarget = "lso_exporter:past_target"
	pastShard  = "lso_exporter:past_shard"
)

// limitRecord remembers what exporters have learned. It renews its own last sample, so it needs no
// long retention.
func (s scope) limitRecord() Record {
	return Record{Name: limit, Expr: s.expand(`
# How long each group or application may take. What a running exporter has learned replaces what is remembered.
max by($cluster,subject,group,application,declared) (
  kafka_alert_limit_seconds{}
  # A learned limit is renewed while its group or application exists, and expires a day later.
  or on($cluster,subject) last_over_time(lso_exporter:limit{declared=""}[1d])
    and on($cluster,group,application) (kafka_group_running{} or kafka_group_dormant{} or kafka_transactional_ids{} or kafka_alert_seconds{} or ALERTS)
  # An application's limit has no gap, because a new exporter can find its transaction due at once.
  or on($cluster,subject) last_over_time(kafka_alert_limit_seconds{application!=""}[1d])
)`)}
}

func (s scope) targetRecords() []Record {
	return []Record{
		{Name: pastTarget, Expr: comment("The exporters that were scraped within a day.", s.perTarget(s.last(alive, remembered)))},
		{Name: pastShard, Expr: comment("The shards that were scraped within a day.", s.maxBy(ofShard, s.last(shardInfo, remembered)))},
	}
}
