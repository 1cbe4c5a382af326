package identity

import "testing"

func TestCompare(t *testing.T) {
	for _, c := range []struct {
		group, application, id string
		want                   Likeness
	}{
		{"billing", "billing", "billing-0", Equal},
		{"billing", Unnamed, "billing", Equal},
		{"billing", "billing-sink", "billing-sink-0-7", Similar},
		{"ranking", "ranking_sink", "ranking_sink-0-7", Similar},
		{"pricing", "pricing.sink", "", Similar},
		{"pricing", Unnamed, "pricing:tx", Similar},
		{"pricing", Unnamed, "pricing0", Similar},
		{"pricing", Unnamed, "pricingSink", Similar},
		{"order_service", "Order-Service", "", Similar},
		{"billing-source", "billing", "billing-0-7", Similar},
		{"billing-source", "billing-sink", "billing-sink-0-7", Unrelated},
		{"bill", "billing", "billing-0", Unrelated},
		{"tenant1", "tenant10", "tenant10-0", Unrelated},
		{"other", Unnamed, "s3-export", Unrelated},
		{"billing", "", "", Unrelated},
	} {
		if got := Compare(c.group, c.application, c.id); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
