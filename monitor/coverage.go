package monitor

import (
	"strings"

	"github.com/lso-exporter/lso-exporter/config"
)

// likelyFilter returns the regular expression that was probably meant by a glob, a
// list or a prefix. It returns "" if it has no guess.
func likelyFilter(f config.Filter) string {
	written := strings.TrimSuffix(strings.TrimPrefix(f.Include.String(), "^(?s:"), ")$")
	if f.All() || strings.ContainsAny(written, `\[({`) {
		return ""
	}
	likely := strings.NewReplacer(".*", ".*", "*", ".*", "%", ".*", ", ", "|", ",", "|", ";", "|", " ", "|").Replace(written)
	switch {
	case likely != written:
		return likely
	case strings.ContainsAny(written, "*+|$"):
		return ""
	}
	return written + ".*"
}
