package dashboards

import (
	"bytes"
	"regexp"
)

// The chart's dashboard.yaml repeats these expressions.
var (
	clusterWord = regexp.MustCompile(`\bcluster\b`)
	prose       = regexp.MustCompile(`^ *"(title|description)":|https://`)
)

// WithClusterLabel returns a dashboard for metrics whose label "cluster" has another name.
// It renames the label and its variable in every line that is not prose or a link to the manual.
func WithClusterLabel(dashboard []byte, name string) []byte {
	var renamed []byte
	for line := range bytes.Lines(dashboard) {
		if !prose.Match(line) {
			line = clusterWord.ReplaceAllLiteral(line, []byte(name))
		}
		renamed = append(renamed, line...)
	}
	return renamed
}
