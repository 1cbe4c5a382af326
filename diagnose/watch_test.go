package diagnose

import (
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestGrantWithoutAPrincipalHasAPlaceholder(t *testing.T) {
	w, v := NewWatch(Options{}), aView(noon)
	v.Missed = []lag.Miss{{Kind: lag.MissUnauthorized, Subject: "group billing", Resource: lag.GroupResource("billing"), Count: 1}}
	w.See(judge.New(judge.Options{}).Next(v))
	if missing := w.Report().Missing; len(missing) == 0 || !strings.Contains(missing[0].Grant, "User:NAME") {
		t.Errorf("missing ACLs: %+v", missing)
	}
}
