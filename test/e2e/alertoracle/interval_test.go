package alertoracle

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// useShippedIntervals makes each rule group run at its own interval, which promtool ignores. Between
// two evaluations, a rule repeats its last result. Every group runs just before the group that it reads
// from, which is the slowest order.
func (db *database) useShippedIntervals(t *testing.T) {
	var file ruleFile
	if err := yaml.Unmarshal(db.rules, &file); err != nil {
		t.Fatal(err)
	}
	node := func(text string) (n yaml.Node) {
		n.SetString(text)
		return n
	}
	for i, g := range file.Groups {
		if g.Interval == 0 {
			continue
		}
		db.delay = max(db.delay, file.Groups[0].Interval+g.Interval)
		phase := fmt.Sprintf("vector(time() %% %.0f)", g.Interval.Seconds())
		atInterval := func(name, expr string) map[string]yaml.Node {
			return map[string]yaml.Node{"record": node(name), "expr": node(fmt.Sprintf("(\n%s\n) and on() %s == 0 or %s and on() %[2]s != 0", expr, phase, name))}
		}
		var rules []map[string]yaml.Node
		for _, rule := range g.Rules {
			if name, isRecord := rule["record"]; isRecord {
				rules = append(rules, atInterval(name.Value, rule["expr"].Value))
				continue
			}
			result := "result:" + rule["alert"].Value
			rules = append(rules, atInterval(result, rule["expr"].Value), rule)
			rule["expr"] = node(result)
		}
		file.Groups[i].Rules = rules
	}
	slices.Reverse(file.Groups)
	var err error
	if db.rules, err = yaml.Marshal(file); err != nil {
		t.Fatal(err)
	}
}

func TestShippedIntervals(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	s := &story{
		length: 55 * minute, scrape: 20 * time.Second,
		setup: func(w *world) {
			lastingIncidents(w)
			w.busy("clicks", 1).consumer("slow", w.unless(at(plenty), at(3), 10*minute, never))
			w.busy("views", 1).consumer("recovers", w.unless(at(plenty), at(frozen), fault, 30*minute))
			w.busy("events", 1).exactlyOnce("sink", 15*minute, fault)
			w.restarts = func() bool { return w.now == 40*minute+10*time.Second }
		},
		wanted: map[string]wanted{
			"healthy|deployed|cluster": nothing, "slow": ticketBy(35 * minute), "recovers": allOf(pages(1, 1), quietFrom(37*minute)),
			"sink": notifiedBy("NearTimeout", fault+11*minute),
		},
	}
	for _, subject := range paging {
		s.wanted[subject] = onePage(fault+3*minute, fault+15*minute)
	}
	db := play(t, s)
	db.useShippedIntervals(t)
	s.compare(t, db.alerts(t))
}
