package monitor

import (
	"regexp"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/config"
)

func TestLiteralNames(t *testing.T) {
	for pattern, want := range map[string]string{
		`orders`: "orders", `orders|order-events|excluded`: "order-events orders", `a\.b(-v[12])?`: "a.b a.b-v1 a.b-v2",
		`.*`: "", `a.b`: "", `orders|app-.*`: "", `(?i)orders`: "", `t\d{3}`: "", `[^a]`: "", `excluded`: "",
	} {
		got := literalNames(config.Filter{Include: regexp.MustCompile("^(?s:" + pattern + ")$"), Exclude: regexp.MustCompile("excluded")})
		if strings.Join(got, " ") != want || want == "" && got != nil {
			t.Errorf("%s: %#v, want %q", pattern, got, want)
		}
	}
}
