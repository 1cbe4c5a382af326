package alerting

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// WithQueries returns rules for a ruler on which an empty rule label does not remove that label, such
// as some versions of vmalert. Every new text would be a new alert there. Each annotation therefore
// queries its text, which costs far more.
func WithQueries(groups []Group) []Group {
	groups = slices.Clone(groups)
	for i := range groups {
		groups[i].Alerts = slices.Clone(groups[i].Alerts)
		for j := range groups[i].Alerts {
			groups[i].Alerts[j].queryTexts()
		}
	}
	return groups
}

var labelReference = regexp.MustCompile(`\$labels\.(\w+)`)

// queryTexts removes the labels of texts from an alert's expression, and makes its annotations query them.
func (a *Alert) queryTexts() {
	texts := slices.DeleteFunc(slices.Sorted(maps.Keys(a.Labels)), func(name string) bool { return a.Labels[name] != "" })
	if len(texts) == 0 {
		return
	}
	source, identity := chosen+`{alertname=`+quote(a.Name)+`,%s}`, a.Subject
	switch {
	case slices.Contains(a.Subject, "instance"):
		source, identity = "up{%s}", []string{"job", "instance"}
	case a.follows != "":
		source = ofProcess.lastReports(a.follows, "%s")
	}
	var matchers, arguments []string
	for _, label := range identity {
		matchers = append(matchers, label+"=%q")
		arguments = append(arguments, `(or $labels.`+label+` "")`) // an absent label is nil on vmalert
	}
	query := fmt.Sprintf("{{$text := $labels}}{{range printf `topk(1, %s)` %s | query}}{{$text = .Labels}}{{end}}",
		fmt.Sprintf(source, strings.Join(matchers, ",")), strings.Join(arguments, " "))
	queried := func(template string) string {
		changed := labelReference.ReplaceAllStringFunc(template, func(reference string) string {
			if label := strings.TrimPrefix(reference, "$labels."); slices.Contains(texts, label) {
				return "$text." + label
			}
			return reference
		})
		if changed == template {
			return template
		}
		return query + changed
	}
	a.Expr = fmt.Sprintf("max without(%s) %s", strings.Join(texts, ","), block(a.Expr))
	a.Labels = maps.Clone(a.Labels)
	maps.DeleteFunc(a.Labels, func(_, value string) bool { return value == "" })
	a.Summary, a.Description, a.NextStep = queried(a.Summary), queried(a.Description), queried(a.NextStep)
	a.Extra = maps.Clone(a.Extra)
	for name, template := range a.Extra {
		a.Extra[name] = queried(template)
	}
}
