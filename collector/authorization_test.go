package collector

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// IAM hides transactional IDs without a trace in the ACLs, so an unlisted producer
// may still have an owner.
func TestExternalAuthorizationRulesOutOwnerless(t *testing.T) {
	for external, want := range map[bool]string{false: "ownerless none", true: "unknown api_missing"} {
		for _, aclsError := range []int16{0, kerr.SecurityDisabled.Code} {
			w, x := pinned(t, Options{ExternalAuthorization: external})
			x.forget()
			edit(w.cluster, func(r *kmsg.DescribeACLsResponse) { r.ErrorCode = aclsError })
			w.sweep()
			w.sweep()
			if got := blocker(w.sweep(), "orders", 0); got != want {
				t.Errorf("external %t, DescribeAcls error %d: %s, want %s", external, aclsError, got, want)
			}
		}
	}
}
