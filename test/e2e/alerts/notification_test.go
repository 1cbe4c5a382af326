package alerts

import (
	"fmt"
	"maps"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	decision "github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/test/program"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

const (
	testSummary  = "Test of lso-exporter's notifications"
	testSucceeds = "Nothing. The exporter reads Kafka, and its alerts reach you."
	testIsBlind  = "Read the log of the exporter. Notifications reach you, but its last sweep of Kafka was incomplete or is too old."
	testDrops    = "Notifications reach you, but the alerts of an exporter do not reach the rules, so its incidents will not page. " +
		"Make its scrape job keep the metrics kafka_alert_seconds and lso_exporter_*, with their names and labels."
	testNoRules = "Notifications reach you, but this test found no generated rules for %s, so its incidents may not page. " +
		"Load the output of lso-exporter rules, generated without the setting cluster. " +
		"If you use the plain rules, this test cannot tell whether they cover it."
)

func TestTheTestPageSucceedsOnlyWithRulesForEveryCluster(t *testing.T) {
	promtool.Require(t)
	generated := func(flags ...string) string {
		rules, err := exec.Command(program.Path(t), append([]string{"rules"}, flags...)...).Output()
		if err != nil {
			t.Fatal(err)
		}
		return string(rules)
	}
	says := func(step string) promtool.Alert {
		return promtool.Alert{Labels: map[string]string{"severity": "critical"}, Annotations: map[string]string{"summary": testSummary, "next_step": step}}
	}
	lacksRules := func(cluster string) promtool.Alert {
		alert := says(fmt.Sprintf(testNoRules, "an exporter's cluster"))
		if cluster != "" {
			alert = says(fmt.Sprintf(testNoRules, "the cluster "+cluster))
			alert.Labels["cluster"] = cluster
		}
		alert.Annotations["summary"] += ", which found no generated rules"
		return alert
	}
	const (
		production = `cluster="production",instance="a"`
		staging    = `cluster="staging",instance="b"`
		unnamed    = `instance="a"`
	)
	all, onlyProduction := generated(), generated("--cluster=production")
	for name, c := range map[string]struct {
		rules          string
		reading, blind []string
		want           promtool.Alert
	}{
		"rules for all clusters":         {all, []string{production, staging}, nil, says(testSucceeds)},
		"a cluster without a name":       {all, []string{unnamed}, nil, says(testSucceeds)},
		"rules for the only cluster":     {onlyProduction, []string{production}, nil, says(testSucceeds)},
		"rules for one of two":           {onlyProduction, []string{production, staging}, nil, lacksRules("staging")},
		"rules for another cluster":      {onlyProduction, []string{staging}, nil, lacksRules("staging")},
		"two clusters in one process":    {onlyProduction, []string{production, `cluster="staging",instance="a"`}, nil, lacksRules("staging")},
		"no rules":                       {"groups: []", []string{unnamed}, nil, lacksRules("")},
		"the plain rules":                {read(t, "deploy/prometheus/plain.rules.yml"), []string{production}, nil, lacksRules("production")},
		"the rules of the last release":  {read(t, "test/e2e/alertoracle/testdata/released.rules.yml"), []string{production}, nil, says(testSucceeds)},
		"a blind exporter":               {all, nil, []string{production}, says(testIsBlind)},
		"a blind second cluster":         {onlyProduction, []string{production}, []string{staging}, says(testIsBlind)},
		"a blind replica":                {all, []string{production}, []string{`cluster="production",instance="b"`}, says(testSucceeds)},
		"another label for the cluster":  {generated("--cluster-label=kafka"), []string{`kafka="a",cluster="k8s",instance="a"`}, nil, says(testSucceeds)},
		"that label and a blind cluster": {generated("--cluster-label=kafka", "--cluster=a"), []string{`kafka="a",instance="a"`}, []string{`kafka="b",instance="b"`}, says(testIsBlind)},
		"that label and two clusters":    {generated("--cluster-label=kafka", "--cluster=a"), []string{`kafka="a",instance="a"`, `kafka="b",instance="a"`}, nil, lacksRules("")},
	} {
		t.Run(name, func(t *testing.T) {
			series := make(map[string]string)
			for samples, exporters := range map[string][]string{"1x5": c.reading, "0x5": c.blind} {
				for _, labels := range exporters {
					series[`lso_exporter_last_sweep_success{job="lso-exporter",`+labels+`}`] = samples
					series[`lso_exporter_alerts_current{job="lso-exporter",`+labels+`}`] = samples
					series[`kafka_alert_seconds{job="lso-exporter",id="`+decision.CanaryID+`",`+labels+`}`] = "0x5"
					series[`lso_exporter_partitions_read{job="lso-exporter",`+labels+`}`] = samples
				}
			}
			// The test's group comes first, so its first evaluation finds nothing recorded.
			input := promtool.Input{Rules: [][]byte{[]byte(read(t, "deploy/prometheus/test.rules.yml")), []byte(c.rules)}, Scrape: time.Minute, Evaluation: time.Minute, Series: series}
			ticket := promtool.Alert{Labels: maps.Clone(c.want.Labels), Annotations: c.want.Annotations}
			ticket.Labels["severity"] = "warning"
			const page = "LSOExporterTestPage"
			if differences := input.Compare(t, []promtool.Firing{
				{At: 0, Name: page},
				{At: model.Duration(2 * time.Minute), Name: page, Alerts: []promtool.Alert{c.want}},
				{At: model.Duration(2 * time.Minute), Name: "LSOExporterTestTicket", Alerts: []promtool.Alert{ticket}},
			}); differences != "" {
				t.Error(differences)
			}
		})
	}
}

func TestTheTestPageNoticesDroppedAlerts(t *testing.T) {
	promtool.Require(t)
	const (
		target  = `job="lso-exporter",instance="a"`
		up      = "up{" + target + "}"
		alive   = "lso_exporter_last_sweep_success{" + target + "}"
		current = `lso_exporter_alerts_current{lso_canary="true",` + target + "}"
		canary  = `kafka_alert_seconds{id="` + decision.CanaryID + `",` + target + "}"
	)
	for name, c := range map[string]struct {
		series  []string
		dropped bool
	}{
		"a complete scrape":               {[]string{up, alive, current, canary}, false},
		"a second job that keeps less":    {[]string{up, alive, current, canary, strings.Replace(current, `job="lso-exporter"`, `job="pods"`, 1)}, false},
		"a prefix before kafka_":          {[]string{up, alive, current, "acme_" + canary}, true},
		"a prefix before every name":      {[]string{up, "acme_" + alive, "acme_" + current, "acme_" + canary}, true},
		"a list with only the last sweep": {[]string{up, alive}, true},
		"a list of labels to keep":        {[]string{up, alive, "lso_exporter_alerts_current{" + target + "}", "kafka_alert_seconds{" + target + "}"}, true},
		"a job that drops the label id":   {[]string{up, alive, current, "kafka_alert_seconds{" + target + "}"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			input := promtool.Input{
				Rules:  [][]byte{[]byte(read(t, "deploy/prometheus/test.rules.yml")), []byte(read(t, "deploy/prometheus/lso-exporter.rules.yml"))},
				Scrape: time.Minute, Evaluation: time.Minute, Series: make(map[string]string),
			}
			for _, series := range c.series {
				input.Series[series] = "1x5"
			}
			want := promtool.Alert{Labels: map[string]string{"severity": "critical"}, Annotations: map[string]string{"summary": testSummary, "next_step": testSucceeds}}
			if c.dropped {
				want.Annotations = map[string]string{"summary": testSummary + ", which found that alerts are dropped", "next_step": testDrops}
			}
			if differences := input.Compare(t, []promtool.Firing{{At: model.Duration(2 * time.Minute), Name: "LSOExporterTestPage", Alerts: []promtool.Alert{want}}}); differences != "" {
				t.Error(differences)
			}
		})
	}
}
