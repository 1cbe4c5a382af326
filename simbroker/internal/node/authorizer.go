package node

import (
	"fmt"
	"strings"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
)

// standardAuthorizer is the only supported authorizer class.
const standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// Properties defined by StandardAuthorizer, not by the broker.
const (
	superUsersProperty   = "super.users"
	allowIfNoACLProperty = "allow.everyone.if.no.acl.found"
)

// NewAuthorizer returns the authorizer that a broker's properties configure, or nil if
// they configure none.
func NewAuthorizer(static property.Values) (*acl.Authorizer, error) {
	switch class := static["authorizer.class.name"]; class {
	case "":
		return nil, nil
	case standardAuthorizer:
	default:
		return nil, fmt.Errorf("authorizer.class.name=%s: unsupported authorizer; expected %s", class, standardAuthorizer)
	}
	super, err := acl.ParseSuperUsers(static[superUsersProperty])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", superUsersProperty, err)
	}
	return acl.NewAuthorizer(acl.Config{
		SuperUsers:   super,
		AllowIfNoACL: strings.EqualFold(static[allowIfNoACLProperty], "true"),
	}), nil
}
