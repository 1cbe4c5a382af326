package identity

import "testing"

func TestOnlyAnUnnamedProducerGoesByItsID(t *testing.T) {
	for _, c := range []struct{ application, id, want string }{
		{"billing", "billing-7", "billing"},
		{Unnamed, "s3-export", "s3-export"},
		{Unnamed, "", Unnamed},
	} {
		if got := Of(c.application, c.id); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
