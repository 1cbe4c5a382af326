package controller

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
)

// securityControl manages ACLs and credentials.
type securityControl struct{ *metadata }

// CreateACLs adds bindings and returns the results in request order. Adding an
// existing binding succeeds. Errors: ErrInvalidRequest.
func (c *securityControl) CreateACLs(bindings []acl.Binding) []error {
	errs := make([]error, len(bindings))
	for n, b := range bindings {
		if err := b.Check(); err != nil {
			errs[n] = refuse(kafka.ErrInvalidRequest, "%s", err)
			continue
		}
		if _, ok := c.image.acls[b]; !ok {
			c.createACL(b)
		}
	}
	c.commit()
	return errs
}

// DeleteACLs removes and returns the bindings that each filter matches. All
// filters see the original bindings.
func (c *securityControl) DeleteACLs(filters []acl.Filter) [][]acl.Binding {
	chosen := make([][]acl.Binding, len(filters))
	bindings := c.image.ACLs()
	for n, f := range filters {
		for _, b := range bindings {
			if !f.Matches(b) {
				continue
			}
			chosen[n] = append(chosen[n], b)
			if _, ok := c.image.acls[b]; ok {
				c.deleteACL(b)
			}
		}
	}
	c.commit()
	return chosen
}

// AlterCredentials changes SCRAM credentials (KIP-554). It returns one result
// per user, in order of first appearance. A user that appears more than once is
// not changed. Errors: ErrDuplicateResource, ErrResourceNotFound,
// ErrUnacceptableCredential, ErrUnsupportedSASLMechanism.
func (c *securityControl) AlterCredentials(changes []CredentialChange) []CredentialResult {
	var users []string
	byUser := make(map[string][]CredentialChange)
	for _, change := range changes {
		if byUser[change.User] == nil {
			users = append(users, change.User)
		}
		byUser[change.User] = append(byUser[change.User], change)
	}
	results := make([]CredentialResult, len(users))
	for n, user := range users {
		results[n] = CredentialResult{user, c.checkCredential(byUser[user])}
		if results[n].Err == nil {
			c.setCredential(byUser[user][0])
		}
	}
	c.commit()
	return results
}

func (c *securityControl) checkCredential(changes []CredentialChange) error {
	change := changes[0]
	switch {
	case len(changes) > 1:
		return refuse(kafka.ErrDuplicateResource, "A user credential cannot be altered twice in the same request")
	case change.User == "":
		return refuse(kafka.ErrUnacceptableCredential, "Username must not be empty")
	case !change.Mechanism.IsScram():
		return refuse(kafka.ErrUnsupportedSASLMechanism, "Unknown SCRAM mechanism")
	case change.Credential == nil:
		if _, ok := c.image.Credential(change.Mechanism, change.User); !ok {
			return refuse(kafka.ErrResourceNotFound, "Attempt to delete a user credential that does not exist")
		}
		return nil
	case change.Credential.Iterations < sasl.MinIterations:
		return refuse(kafka.ErrUnacceptableCredential, "Too few iterations")
	case change.Credential.Iterations > sasl.MaxIterations:
		return refuse(kafka.ErrUnacceptableCredential, "Too many iterations")
	}
	return nil
}
