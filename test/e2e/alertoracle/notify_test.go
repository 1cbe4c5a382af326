package alertoracle

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"gopkg.in/yaml.v3"
)

const never = 10_000 * time.Hour

// alert is one time in which an alert fired.
type alert struct {
	labels   map[string]string
	from, to time.Duration
}

func (a *alert) firesAt(at time.Duration) bool { return a.from <= at && at < a.to }

// subject names what a story's expectation refers to.
func (a *alert) subject() string {
	return cmp.Or(a.labels["group"], a.labels["application"], a.labels["topic"], "cluster")
}

// edgeRules record the time at which each alert starts or stops firing, in the label at.
const edgeRules = `
groups:
  - name: oracle
    rules:
      - {record: firing, expr: 'ALERTS{alertstate="firing"}'}
      - {record: edge, labels: {kind: start}, expr: 'count_values without () ("at", time() * (firing unless firing offset %[1]ds))'}
      - {record: edge, labels: {kind: stop}, expr: 'count_values without () ("at", time() * (firing offset %[1]ds unless firing))'}
`

// alerts evaluates the rules and returns when each alert fired. The alerts must follow the exporters' verdicts,
// satisfy the floor and tell of every loss.
func (db *database) alerts(t *testing.T) (alerts []*alert) {
	edges, labelsOf := make(map[string][]time.Duration), make(map[string]map[string]string)
	for _, sample := range db.evaluate(t, fmt.Sprintf(edgeRules, int(db.step.Seconds())), "last_over_time(edge[30d])") {
		labels := sample.Labels
		at, err := strconv.ParseFloat(labels["at"], 64)
		if err != nil {
			t.Fatal(err)
		}
		delete(labels, "at")
		delete(labels, "kind")
		key := fmt.Sprint(labels)
		edges[key], labelsOf[key] = append(edges[key], time.Duration(at)*time.Second), labels
	}
	for _, key := range slices.Sorted(maps.Keys(edges)) {
		times := append(slices.Sorted(slices.Values(edges[key])), never)
		for i := 0; i+1 < len(times); i += 2 {
			alerts = append(alerts, &alert{labelsOf[key], times[i], times[i+1]})
		}
	}
	for _, difference := range db.overruled(alerts) {
		t.Errorf("the rules overrule the exporter: %s", difference)
	}
	sent := notify(t, alerts, db.length)
	for _, f := range db.floor {
		if db.verdicts.from == 0 && !f.notified(alerts, sent) { // otherwise the rules or their samples are not the shipped ones
			t.Errorf("%v, and nobody was notified: %v", f, seenOf(regexp.QuoteMeta(f.group), alerts, sent))
		}
	}
	for _, l := range db.losses {
		if db.verdicts.from == 0 && l.at+toldWithin <= db.length && !l.told(sent) {
			t.Errorf("%v, and nobody was told: %v", l, seenOf(regexp.QuoteMeta(l.group), alerts, sent))
		}
	}
	return alerts
}

// route is a node of Alertmanager's routing tree.
type route struct {
	Receiver      string
	Matchers      matchers
	GroupBy       []string      `yaml:"group_by"`
	GroupWait     time.Duration `yaml:"group_wait"`
	GroupInterval time.Duration `yaml:"group_interval"`
	Routes        []route
}

// find returns the route of an alert, with the settings that it inherits.
func (r route) find(labels map[string]string) route {
	for _, child := range r.Routes {
		if child.Matchers.match(labels) {
			child.Receiver = cmp.Or(child.Receiver, r.Receiver)
			child.GroupWait, child.GroupInterval = cmp.Or(child.GroupWait, r.GroupWait), cmp.Or(child.GroupInterval, r.GroupInterval)
			if child.GroupBy == nil {
				child.GroupBy = r.GroupBy
			}
			return child.find(labels)
		}
	}
	return r
}

// matcher is one of Alertmanager's, with the operator =, != or =~.
type matcher struct {
	label   string
	value   *regexp.Regexp
	negated bool
}

func (m *matcher) UnmarshalText(text []byte) (err error) {
	parts := regexp.MustCompile(`^(\w+) (=~?|!=) "(.*)"$`).FindSubmatch(text)
	if parts == nil {
		return fmt.Errorf("the model does not support the matcher %s", text)
	}
	m.label = string(parts[1])
	m.negated = string(parts[2]) == "!="
	m.value, err = regexp.Compile("^(" + string(parts[3]) + ")$")
	return err
}

type matchers []matcher

func (all matchers) match(labels map[string]string) bool {
	return !slices.ContainsFunc(all, func(m matcher) bool { return m.value.MatchString(labels[m.label]) == m.negated })
}

// alertmanager is a model of Alertmanager with the shipped configuration. It sends no reminders.
type alertmanager struct {
	Route       route
	Inhibitions []struct {
		Source matchers `yaml:"source_matchers"`
		Target matchers `yaml:"target_matchers"`
		Equal  []string
	} `yaml:"inhibit_rules"`
}

// notification reports new alerts, or that all alerts of its group have ended.
type notification struct {
	at       time.Duration
	receiver string
	resolved bool
	alerts   []*alert
}

func notify(t *testing.T, alerts []*alert, length time.Duration) (sent []notification) {
	content, err := os.ReadFile("../../../docs/alertmanager.yml")
	if err != nil {
		t.Fatal(err)
	}
	var am alertmanager
	if err := yaml.Unmarshal(content, &am); err != nil {
		t.Fatal(err)
	}
	groups := make(map[string][]*alert)
	for _, a := range alerts {
		r := am.Route.find(a.labels)
		if r.Receiver == "nobody" {
			continue
		}
		key := fmt.Sprint(r.Receiver, r.GroupBy, r.GroupWait)
		for _, label := range r.GroupBy {
			key += "|" + a.labels[label]
		}
		groups[key] = append(groups[key], a)
	}
	for _, members := range groups {
		sent = append(sent, am.flush(members, am.inhibitors(members, alerts), length)...)
	}
	slices.SortFunc(sent, func(a, b notification) int { return cmp.Compare(a.at, b.at) })
	return sent
}

// inhibitors returns the alerts that inhibit each member of a group while they fire.
func (am *alertmanager) inhibitors(members, all []*alert) map[*alert][]*alert {
	found := make(map[*alert][]*alert)
	for _, rule := range am.Inhibitions {
		for _, target := range members {
			for _, source := range all {
				differs := func(label string) bool { return source.labels[label] != target.labels[label] }
				if source != target && !slices.ContainsFunc(rule.Equal, differs) && rule.Source.match(source.labels) && rule.Target.match(target.labels) {
					found[target] = append(found[target], source)
				}
			}
		}
	}
	return found
}

// flush returns the notifications of one group of alerts.
func (am *alertmanager) flush(members []*alert, inhibitors map[*alert][]*alert, length time.Duration) (sent []notification) {
	r := am.Route.find(members[0].labels)
	var known []*alert // to the receiver
	for at := time.Duration(-1); ; {
		next := never
		for _, a := range members {
			if a.to > at {
				next = min(next, a.from)
			}
		}
		if next > at && len(known) == 0 {
			at = next + r.GroupWait
		} else {
			at += r.GroupInterval
		}
		if at > length {
			return sent
		}
		fires := func(a *alert) bool { return a.firesAt(at) }
		firing := slices.DeleteFunc(slices.Clone(members), func(a *alert) bool { return !fires(a) || slices.ContainsFunc(inhibitors[a], fires) })
		isNew := func(a *alert) bool {
			return !slices.ContainsFunc(known, func(k *alert) bool { return maps.Equal(k.labels, a.labels) })
		}
		switch {
		case slices.ContainsFunc(firing, isNew):
			sent, known = append(sent, notification{at, r.Receiver, false, firing}), firing
		case len(known) > 0 && !slices.ContainsFunc(members, fires):
			sent, known = append(sent, notification{at, r.Receiver, true, known}), nil
		}
	}
}
