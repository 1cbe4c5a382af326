package wire

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
)

// Authorizer authorizes requests. acl.Authorizer implements it. Its methods
// must not block or have side effects.
type Authorizer interface {
	// Allows reports whether a client may perform op on a resource.
	Allows(c acl.Client, op acl.Operation, kind acl.ResourceType, name string) bool
	// AllowsAny reports whether a client may perform op on any resource of a
	// type.
	AllowsAny(c acl.Client, op acl.Operation, kind acl.ResourceType) bool
	// Operations lists the operations that a client may perform on a resource.
	Operations(c acl.Client, kind acl.ResourceType, name string) []acl.Operation
}

var _ Authorizer = (*acl.Authorizer)(nil)
