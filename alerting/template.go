package alerting

import (
	"fmt"
	"strings"
)

// ofCluster appends the cluster name, if the alert has one.
func (s scope) ofCluster() string {
	return "{{with $labels." + s.ClusterLabel + "}} in {{.}}{{end}}"
}

// query returns a template that runs a query while the annotation is expanded. The result
// does not become a label of the alert. format has %s for matchers that repeat the alert's
// labels, quoted so that any name is safe. then sees the samples as ".".
func (s scope) query(format, labels, then, otherwise string) string {
	if otherwise != "" {
		otherwise = "{{else}}" + otherwise
	}
	return "{{with " + s.samples(format, labels) + "}}" + then + otherwise + "{{end}}"
}

// samples returns the pipeline of a query.
func (s scope) samples(format, labels string) string {
	var matchers []string
	arguments := ""
	for _, label := range s.subject(labels) {
		argument := "$labels." + label
		if label == s.ClusterLabel {
			argument = "(or " + argument + ` "")` // an absent label is nil in older versions of vmalert
		}
		matchers, arguments = append(matchers, label+"=%q"), arguments+" "+argument
	}
	return fmt.Sprintf("printf `%s`%s | query", fmt.Sprintf(format, strings.Join(matchers, ",")), arguments)
}

// list prints a value of all samples, sorted by a label. value is a template of the sample $s.
func list(label, value string) string {
	return "{{range $i, $s := sortByLabel `" + label + "` .}}{{if $i}}, {{end}}" + value + "{{end}}"
}

// first prints the least value of a label. The order of a query's result is undefined.
func first(label string) string {
	return "{{(first (sortByLabel `" + label + "` .)).Labels." + label + "}}"
}

// best prints a label of the sample of an exporter that knows the verdict, because
// "unknown" is sorted last.
func best(label string) string { return "{{(first (sortByLabel `verdict` .)).Labels." + label + "}}" }
