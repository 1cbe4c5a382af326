package grant

import (
	"math"
	"testing"
)

func TestOnlyWhatIsClosedAlreadyIsSafe(t *testing.T) {
	billing, billingPrefix := Name{Text: "billing"}, Name{"billing", true}
	var unusedPrefixes []Name
	for _, text := range Unused {
		unusedPrefixes = append(unusedPrefixes, Name{text[:1], true})
	}
	for what, c := range map[string]struct {
		denied []string
		// listed is nil if Kafka has not listed the ACLs.
		listed []Name
		name   Name
		safe   bool
	}{
		"no evidence":                        {name: billing},
		"a denied name":                      {denied: []string{"billing"}, name: billing, safe: true},
		"the prefix of a denied name":        {denied: []string{"billing", "billing-1"}, name: billingPrefix},
		"a denied name that is the wildcard": {denied: []string{"*"}, name: Name{Text: "*"}},
		"a denied name that is trimmed":      {denied: []string{"billing "}, name: Name{Text: "billing "}},
		"a denied name with a NUL":           {denied: []string{"billing\x00x"}, name: Name{Text: "billing\x00x"}},
		"a denied empty name":                {denied: []string{""}, name: Name{}},
		"an existing pattern":                {listed: []Name{billingPrefix}, name: billingPrefix, safe: true},
		"a prefix within a pattern":          {listed: []Name{{"bill", true}}, name: billingPrefix, safe: true},
		"a prefix around a pattern":          {listed: []Name{{"billing-", true}, billing}, name: billingPrefix},
		"the wildcard beside the prefix *":   {listed: []Name{{"*", true}}, name: Name{Text: "*"}},
		"an existing wildcard":               {listed: []Name{All}, name: All, safe: true},
		"all unused names denied":            {denied: Unused, name: All, safe: true},
		"one unused name allowed":            {denied: Unused[1:], name: All},
		"unused names that ACLs match":       {denied: Unused, listed: unusedPrefixes, name: All},
		"an unused name that no ACL matches": {denied: Unused[:1], listed: []Name{billing}, name: All, safe: true},
	} {
		var e Evidence
		if c.listed != nil {
			e.Listed = map[Resource]Names{Groups: SetOf(c.listed)}
		}
		for _, name := range c.denied {
			e.Deny(Groups, name)
		}
		if printed := e.Commands(Grantee{}, "Describe", Groups, c.name); e.Safe(Groups, c.name) != c.safe || (len(printed) > 0) != c.safe {
			t.Errorf("%s: want safe to be %t, and got the commands %q", what, c.safe, printed)
		}
		if e.Safe(Topics, c.name) || e.Safe(Cluster, ClusterName) {
			t.Errorf("%s: evidence on groups has counted for another type", what)
		}
	}
}

// A service that does not report operations must not look closed.
func TestAccessNeedsReportedOperations(t *testing.T) {
	for operations, want := range map[int32]Access{
		math.MinInt32: Unreported, 0: Unreported,
		describeBit: Restricted, describeBit | readBit: Restricted, describeBit | readBit | deleteBit: Unrestricted,
	} {
		if got := AccessOf(operations); got != want {
			t.Errorf("%#b: got %d, want %d", operations, got, want)
		}
	}
}
