package generate

import (
	"fmt"
	"strings"
)

const (
	applicationInfo = "kafka_application_info"
	// unlessAll makes a selector of series without the label application empty under All.
	unlessAll = `, application!~"$application"`
)

// groupLists are the metrics of which each monitored group has at least one.
var groupLists = []string{groupInfo, topicState, partitionState}

// ofApplication drops the groups that do not belong to the selected applications.
//
// It subtracts the other groups instead of joining the application's own. All therefore costs nothing, and
// needs no declared application.
func ofApplication(read reading, query string) string {
	var all []string
	for _, name := range groupLists {
		all = append(all, read(named(name)+`{cluster=~"$cluster"`+unlessAll+"}"))
	}
	// The whole range decides, so that a group's history begins before its declaration.
	own := rangePeak(of(applicationInfo, without("group")))
	return fmt.Sprintf("((%[1]s)\nunless on (%[2]s) ((%[3]s) unless on (%[2]s) %[4]s))", query, byGroup, strings.Join(all, " or "), own)
}

// groupChoices lists the groups of the selected applications, for a variable.
func groupChoices() string {
	return fmt.Sprintf("query_result((%s) unless ((%s) unless (%s)))", seenInRange("group", "", groupLists...),
		seenInRange("group", unlessAll, groupLists...), seenInRange("group", `, application=~"$application"`, applicationInfo))
}

// worstGroups is [worst] among the groups of the selected applications.
func worstGroups(by string, m measure) string {
	return top(graphSeries, by, m(stepPeak), everInApplication(m(rangePeak)))
}

// everInApplication restricts a query over the time range to the groups of the selected applications.
func everInApplication(rank string) string { return ofApplication(rangePeak, rank) }

// rowsInApplication restricts a table to the groups of the selected applications. Grafana shows a row for
// the result of any query, so each needs the restriction.
func rowsInApplication(list []column) []column {
	for i := range list {
		if list[i].value != "" {
			list[i].value = ofApplication(present, list[i].value)
		}
	}
	return list
}

// readersOf measures a metric of groups per partition, as the highest value in the selected applications.
func readersOf(by, name string) measure {
	return func(read reading) string { return maxBy(by, ofApplication(read, read(of(name)))) }
}
