package identity

import "testing"

func TestEnds(t *testing.T) {
	for name, want := range map[string][2]string{
		"shipping-blue": {"shipping", "blue"}, "Billing.v2": {"billing", "2"}, "billingV2": {"billing", "2"}, "-a__b-": {"a", "b"},
		"billing": {"billing", "billing"}, "--": {"--", "--"}, "": {"", ""},
	} {
		if first, last := Ends(name); [2]string{first, last} != want {
			t.Errorf("%q: got %q and %q, want %q", name, first, last, want)
		}
	}
}
