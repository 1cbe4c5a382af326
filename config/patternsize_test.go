package config

import (
	"fmt"
	"strings"
	"testing"
)

// listOf returns a YAML list whose entries have their number in place of %d.
func listOf(n int, format string) string {
	entries := make([]string, n)
	for i := range entries {
		entries[i] = fmt.Sprintf(format, i)
	}
	return "[" + strings.Join(entries, ", ") + "]"
}

func TestTheSizeOfPatternsIsLimited(t *testing.T) {
	const (
		tooLarge    = "is too large: the patterns of a configuration may have 250,000 characters"
		tooOften    = "is too large for 100 clusters"
		bareCluster = "{cluster: c%d, kafka: {bootstrap_servers: [k:9092]}}"
	)
	repeats := strings.Repeat(".{1000}", 5)
	intervals := "groups: {commit_intervals: " + listOf(1000, "'team-payments-service-%d-.* 5m'") + "}\n"
	for name, c := range map[string]struct{ content, want string }{
		"1,000 names of the greatest length": {content: "topics: {include: " + listOf(1000, strings.Repeat("a", 246)+"%03d") + "}"},
		"1,000 names with a UUID":            {content: "groups: {exclude: " + listOf(1000, `'reports-%d-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}'`) + "}"},
		"1,000 intervals for 20 clusters":    {content: intervals + "clusters: " + listOf(20, bareCluster)},

		"1,000 intervals for 100 clusters": {intervals + "clusters: " + listOf(100, bareCluster), tooOften},
		"repetitions in a filter":          {"groups: {include: " + listOf(100, "'%d"+repeats+"'") + "}", tooLarge},
		"repetitions in a list":            {"groups: {commit_intervals: " + listOf(100, "'%d"+repeats+" 5m'") + "}", tooLarge},
		"repetitions in many clusters":     {"clusters: " + listOf(100, "{cluster: c%d, groups: {include: '"+repeats+"'}}"), tooLarge},
		"large classes":                    {"groups: {include: " + listOf(100, "'%d"+strings.Repeat(`\pL`, 100)+"'") + "}", tooLarge},
		"long text":                        {"groups: {include: " + listOf(100, "'%d"+strings.Repeat("a?", 4000)+"'") + "}", tooLarge},
		"a pattern before a wrong word":    {"groups: {commit_intervals: ['" + strings.Repeat(repeats, 100) + " )']}", tooLarge},
	} {
		_, err := Load(Sources{File: inFile(t, c.content)})
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %.300v, want %q", name, err, c.want)
		}
		if problems, _ := err.(Problems); len(problems) > 1 {
			t.Errorf("%s: %d problems, want one", name, len(problems))
		}
	}
}
