package generate

import (
	"fmt"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"

	"github.com/lso-exporter/lso-exporter/judge/objective"
)

const objectiveSeconds = "kafka_group_objective_seconds_total"

// objectiveShares returns the share of a period that each group has spent with each result. The manual
// has the same query as a recipe. selector returns the selector of a metric.
//
// A sum of increases would count replicas twice, and would not notice a time without any exporter. So each
// minute takes the shares of one exporter that is running then. That is the standalone exporter that knows
// most, or else the sidecar that has met the objective least. A rate is at most about 1, so the 2 puts the
// former first. The window of two minutes holds two scrapes at Prometheus' default interval.
//
// The divisor counts the minutes since the group's first sample, so that a new group does not look as if it
// had missed its objective.
func objectiveShares(selector func(name string, matchers ...string) string, period string) string {
	return fmt.Sprintf(`sum_over_time(sum by (cluster, group, result) (
  rate(%[1]s[2m])
  / ignoring (result) group_left () (sum without (result) (rate(%[1]s[2m])) > 0)
  and ignoring (result) topk by (cluster, group) (1, (
    2 - rate(%[2]s[2m]) unless on (job, instance) %[5]s
    or ignoring (result) sum without (result) (rate(%[3]s[2m]))
  ) and ignoring (result) %[4]s)
)[%[6]s:1m])
/ on (cluster, group) group_left () floor(1 + (time() - min by (cluster, group) (
  min_over_time(timestamp(rate(%[4]s[2m]))[%[6]s:1m])
)) / 60)`,
		selector(objectiveSeconds), selector(objectiveSeconds, `result="unknown"`), selector(objectiveSeconds, `result!="met"`),
		selector(objectiveSeconds, `result="met"`), selector("lso_exporter_scope_partitions"), period)
}

// objectiveBars shows who is responsible for the time in which groups have missed their objectives.
func objectiveBars() cog.Builder[dashboard.Panel] {
	b := bars("Objective", "guides/queries.md#a-monthly-report-on-objectives",
		"Share of the time range by result, as the mean of the selected groups. The consumer is responsible for behind, and a producer for blocked. "+
			"What is missing from 100% is time in which no exporter measured the group. Empty unless the group has max_lag or max_lag_offsets in applications, or a limit of your own in alerts.group_lag.",
		fullWidth, unitShare, "avg by (result) "+everInApplication(objectiveShares(of, "$__range")), "{{result}}").Height(statHeight + 1).Decimals(2)
	colours := [...]string{objective.Met: good, objective.Blocked: worrying, objective.Unknown: unknown, objective.Behind: bad}
	for _, result := range objective.Results {
		b.OverrideByName(result.String(), fixedColour(colours[result]))
	}
	return b
}
