package monitor

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/config"
)

func TestTheNamesThatAFilterNeedsACLsOn(t *testing.T) {
	for include, want := range map[string]string{
		`.*`:                   "*",
		`.*-events`:            "*",
		`(?i)orders`:           "*",
		`orders|skipped`:       "orders",
		`orders-.`:             "orders-*",
		`shop.orders`:          "shop.orders",
		`billing-.*|billboard`: "billboard billing-*",
		`billing(-v[0-9]+)?`:   "billing billing-v*",
		`(eu|us)\.[^.]+\.log`:  "eu.* us.*",
	} {
		var got []string
		for _, n := range aclNames(config.Filter{Include: regexp.MustCompile("^(?s:" + include + ")$"), Exclude: regexp.MustCompile("^skipped$")}) {
			if n.Prefix {
				n.Text += "*"
			}
			got = append(got, n.Text)
		}
		if slices.Sort(got); strings.Join(got, " ") != want {
			t.Errorf("%s needs %q, want %s", include, got, want)
		}
	}
}
