package metrics

import (
	"time"

	"github.com/lso-exporter/lso-exporter/judge/objective"
)

// objectiveSources measure the objectives that the operator wrote.
var objectiveSources = []source{
	ofAccount(Metric{
		Name: "kafka_group_objective_seconds_total", Type: Counter, Unit: "seconds", Collector: "groups",
		Meaning: "Time by result: met (the group was within its objective), behind (records that it could have read exceeded the objective), " +
			"blocked (it was not behind, but records had waited behind an open transaction for longer than the objective's age) or unknown. " +
			"A sidecar counts for its own partitions.",
		Sparse: "for a group that is not ephemeral, and has max_lag or max_lag_offsets in applications, or a limit of your own in alerts.group_lag",
	}, func(a *objective.Account, add emit) {
		for _, result := range objective.Results {
			add(a.Spent[result].Round(time.Millisecond).Seconds(), result.String())
		}
	}, "result"),
}

// ofAccount declares a metric of each group whose objective is measured, at every granularity and in every scope.
func ofAccount(m Metric, samples func(*objective.Account, emit), extra ...string) source {
	s := declare(m, []string{"group"}, extra, func(o *objects) []labelled[*objective.Account] { return o.accounts }, samples)
	s.everyScope = true
	return s
}

// addAccounts lists the measured groups. The view may lack them, as it does while Kafka is down.
func (o *objects) addAccounts() {
	o.accounts = make([]labelled[*objective.Account], len(o.Objectives))
	for i := range o.Objectives {
		a := &o.Objectives[i]
		o.accounts[i] = labelled[*objective.Account]{a, o.labels(o.pair("group", a.Group))}
	}
}
