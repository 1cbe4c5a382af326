package setup

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/grant"
)

// gatherEvidence collects what the probes and the sweep show about the cluster's ACLs.
func (f *Facts) gatherEvidence() grant.Evidence {
	e := grant.Evidence{Listed: f.Patterns}
	for on, answers := range map[grant.Resource][]Answer{
		grant.Topics:  {f.Unused.Topics, f.topicsInSweep(), f.Read, f.Configs, f.Producers, f.OffsetsTopic.Answer, f.LogTopic.Answer, f.ReadOffsets, f.ReadLog},
		grant.Groups:  {f.Unused.Groups, f.groupsInSweep()},
		grant.IDs:     {f.Unused.IDs, f.IDs, f.AllIDs},
		grant.Cluster: {f.ACLs, f.BrokerConfigs},
	} {
		for _, a := range answers {
			for _, n := range a.Denied {
				if !n.Prefix { // of a prefix, Kafka has denied only one name
					e.Deny(on, n.Text)
				}
			}
		}
	}
	return e
}

// knowsHidden requires that the probes have met every ACL that can hide a selected name. On a cluster that
// is open by default, only the list of ACLs shows which names other principals have closed.
func (f *Facts) knowsHidden(on grant.Resource, selected []grant.Name) gap {
	unlisted := f.Authorization == advice.KafkaACLs && (len(f.ACLs.Denied) > 0 || f.ACLs.Failure != "")
	mayBeOpen := f.Unused.Unrestricted && !f.evidence.Safe(on, grant.All)
	if !unlisted || !mayBeOpen || !slices.ContainsFunc(selected, func(n grant.Name) bool { return n.Prefix }) {
		return met
	}
	return gap{Unknown, "cannot tell which " + on.Plural + " other principals' ACLs hide, without listing ACLs", f.listsACLs().fix}
}

// listsACLs requires that the principal may list the cluster's ACLs.
func (f *Facts) listsACLs() gap {
	return f.ACLs.gap(permission{"Describe", grant.Cluster}, "the cluster")
}

// DefaultAccess says whether an ACL can be added to a cluster without locking anybody out.
type DefaultAccess string

// The kinds of default access. The empty string means that Kafka's ACLs do not apply, or were not checked.
const (
	// Denied means that every resource is closed already, by the default or by wildcard ACLs.
	Denied DefaultAccess = "denied"
	// MaybeAllowed means that Kafka's responses do not prove that.
	MaybeAllowed DefaultAccess = "maybe_allowed"
)

func (f *Facts) defaultAccess() DefaultAccess {
	switch {
	case f.View.Failure != "" || f.NoAuthorizer || f.ACLs.Unsupported != "" || f.Authorization != advice.KafkaACLs:
		return ""
	case f.evidence.DeniesByDefault():
		return Denied
	}
	return MaybeAllowed
}

// Sentence returns the line of a report on the default access, or "".
func (a DefaultAccess) Sentence() string {
	switch a {
	case Denied:
		return "This cluster denies access by default."
	case MaybeAllowed:
		return "This cluster may allow access by default. Add only the ACLs that this check prints, because others can lock applications out."
	}
	return ""
}
