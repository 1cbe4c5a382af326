package setup

import (
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

// lacking returns a gap whose reason and only step are both its label.
func lacking(result Result, label string) gap { return lack(result, label, label) }

func expectGap(t *testing.T, got gap, result Result, reason string, steps []string) {
	t.Helper()
	if got.result != result || got.reason != reason || !slices.Equal(got.steps, steps) {
		t.Errorf("got %s, %q and the steps %q; want %s, %q and %q", got.result, got.reason, got.steps, result, reason, steps)
	}
}

func TestWorst(t *testing.T) {
	unknown, partly, none, off := lacking(Unknown, "unknown"), lacking(Partly, "partly"), lacking(None, "none"), lacking(Off, "off")
	for _, c := range []struct {
		name   string
		gaps   []gap
		result Result
		reason string
		steps  []string
	}{
		{"nothing is needed", nil, Page, "", nil},
		{"missing evidence outweighs a met need", []gap{met, unknown}, Unknown, "unknown", []string{"unknown"}},
		{"the first of equals gives the reason", []gap{none, lacking(None, "second")}, None, "none", []string{"none", "second"}},
		{"a lesser gap is fixed in the same round", []gap{partly, none}, None, "none", []string{"partly", "none"}},
		{"a known gap needs no more evidence", []gap{unknown, partly}, Partly, "partly", []string{"partly"}},
		{"a page that is off needs only its settings", []gap{none, off, lacking(Off, "second")}, Off, "off", []string{"off", "second"}},
		{"a shared step comes once", []gap{none, none}, None, "none", []string{"none"}},
	} {
		t.Run(c.name, func(t *testing.T) { expectGap(t, worst(c.gaps...), c.result, c.reason, c.steps) })
	}
}

func TestJudge(t *testing.T) {
	needing := func(result Result, label string) []*need {
		return []*need{{check: func(*Facts) gap { return lacking(result, label) }}}
	}
	satisfied := []*need{{check: func(*Facts) gap { return met }}}
	ticket := func(needs, provided []*need) incident {
		return incident{needs: satisfied, lesser: []lesser{{outcome: "a ticket", needs: needs, provided: provided}}}
	}
	denied, acl := needing(None, "ACL"), []string{"ACL"}
	for _, c := range []struct {
		name     string
		failure  string
		incident incident
		result   Result
		reason   string
		steps    []string
	}{
		{"a failed sweep proves nothing", "timeout", incident{needs: satisfied}, Unknown, "Kafka could not be read", []string{findErrors}},
		{"all needs are met", "", ticket(satisfied, nil), Page, "", nil},
		{"a need is not met", "", incident{needs: denied}, None, "ACL", acl},

		{"a lesser outcome remains", "", ticket(denied, nil), Partly, "a ticket; ACL", acl},
		{"a lesser outcome remains of what is off", "", ticket(needing(Off, "key"), nil), Partly, "a ticket; key", []string{"key"}},
		{"a lesser outcome explains a partial gap", "", ticket(needing(Partly, "ACL"), nil), Partly, "a ticket; ACL", acl},
		{"missing evidence is no lesser outcome", "", ticket(needing(Unknown, "wait"), nil), Unknown, "wait", []string{"wait"}},
		{"a lesser outcome that works in part counts", "", ticket(denied, needing(Partly, "other")), Partly, "a ticket; ACL", acl},
		{"a lesser outcome that cannot work does not count", "", ticket(denied, needing(None, "other")), None, "ACL", acl},
		{"a lesser outcome that is off does not count", "", ticket(denied, needing(Off, "other")), None, "ACL", acl},

		{"other needs suffice", "", incident{needs: denied, enough: satisfied}, Page, "", nil},
		{"the usual needs win a tie", "", incident{needs: denied, enough: needing(None, "other")}, None, "ACL", acl},
		{"worse other needs do not matter", "", incident{needs: satisfied, enough: denied}, Page, "", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := &Facts{View: &lag.View{Failure: c.failure}}
			expectGap(t, f.judge(&c.incident), c.result, c.reason, c.steps)
		})
	}
}
