package diagnose

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Missing is a missing ACL.
type Missing struct {
	// Right is the operation and resource: "READ on topic orders".
	Right string `json:"right"`
	// Hides is the data that is unavailable without the ACL.
	Hides string `json:"hides"`
	// Grant is the command that adds the ACL. It is empty if the ACL is unknown or a Deny
	// ACL is the cause.
	Grant string `json:"grant,omitempty"`
	// Find is the command that lists the Deny ACLs to remove, if they are the cause.
	Find string `json:"find,omitempty"`
	// Harmless means that this report's status does not depend on the ACL. Alerts may.
	Harmless bool `json:"harmless,omitempty"`
}

// operation is an ACL operation: its protocol name and its kafka-acls.sh name.
type operation struct{ name, option string }

var (
	read            = operation{"READ", "Read"}
	describe        = operation{"DESCRIBE", "Describe"}
	describeConfigs = operation{"DESCRIBE_CONFIGS", "DescribeConfigs"}
)

// resource is an ACL resource type and its kafka-acls.sh flag.
type resource struct{ noun, option string }

var (
	topicResource   = resource{"topic", "--topic"}
	groupResource   = resource{"group", "--group"}
	idResource      = resource{"transactional id", "--transactional-id"}
	clusterResource = resource{"the cluster", "--cluster"}
)

// whetherDenied is the data that DescribeAcls provides.
const whetherDenied = "the Deny ACLs on transactional IDs, which are needed to prove that a transaction is ownerless"

// wildcard is the resource name that matches all resources.
const wildcard = "*"

// addMissing adds a missing ACL once. A narrowed report omits harmless ACLs.
func (r *reporter) addMissing(op operation, on resource, object string, harmless bool, hides string, a ...any) {
	if harmless && r.narrowed() {
		return
	}
	m := Missing{Hides: fmt.Sprintf(hides, a...), Harmless: harmless}
	target := on.option
	switch {
	case on == idResource && r.someIDsDenied():
		m.Right = op.name + " on transactional ids that are denied to this principal"
		m.Hides += "; all other IDs are allowed, so remove the Deny ACLs"
		m.Find = r.tool("kafka-acls.sh") + " --list"
	case on == clusterResource:
		m.Right = op.name + " on the cluster"
	case object == wildcard:
		m.Right = fmt.Sprintf("%s on %s *", op.name, plural(on.noun))
		target = option(target, object)
	default:
		m.Right = fmt.Sprintf("%s on %s %s", op.name, on.noun, name(object))
		target = option(target, object)
	}
	if m.Find == "" {
		m.Grant = r.grant(op, target)
	}
	for i := range r.report.Missing {
		if known := &r.report.Missing[i]; known.Right == m.Right {
			known.Harmless = known.Harmless && harmless
			return
		}
	}
	r.report.Missing = append(r.report.Missing, m)
}

// someIDsDenied reports whether Deny ACLs explain a hidden transactional ID. That is
// the case if the ACL probe shows a grant on all IDs.
func (r *reporter) someIDsDenied() bool {
	return r.probes().AllTransactionalIDs == lag.Known(true)
}

// grant returns the command that grants this principal an operation on a target.
func (r *reporter) grant(op operation, target string) string {
	return fmt.Sprintf("%s --add --allow-principal %s --operation %s %s",
		r.tool("kafka-acls.sh"), shell(r.Principal()), op.option, target)
}

// collectMissingACLs lists the missing ACLs, harmless ACLs last. They come from denied requests,
// unknown verdicts and ACL probes.
func (r *reporter) collectMissingACLs() {
	r.aclsForVerdicts()
	r.aclsForErrors()
	r.aclsForListing()
	r.aclsForRecords()
	r.aclsForIsolation()
	r.aclsForAudit()
	slices.SortStableFunc(r.report.Missing, func(a, b Missing) int {
		switch {
		case a.Harmless == b.Harmless:
			return 0
		case a.Harmless:
			return 1
		}
		return -1
	})
}

// aclsForVerdicts adds the ACLs that cause unknown verdicts.
func (r *reporter) aclsForVerdicts() {
	for i := range r.report.Transactions {
		t := &r.report.Transactions[i]
		switch t.Reason {
		case lag.ReasonNoReadOnTopic:
			for _, p := range t.Partitions {
				r.addMissing(read, topicResource, p.Topic, false, "which transaction holds its partitions (no record is read)")
			}
		case lag.ReasonNoDescribeOnTransactionalID:
			r.addMissing(describe, idResource, wildcard, false, "which transactional ID holds a partition, and whether the transaction is ownerless")
		case lag.ReasonNoTransactionState:
			if denied(r.probes().AllTransactionalIDs) {
				continue // a hidden ID is the likelier cause, and aclsForListing names it
			}
			if !r.probes().AllTransactionalIDs.IsKnown() {
				r.addMissing(describe, idResource, wildcard, false, "the transactional ID, if it is one that this principal may not describe")
			}
			r.addMissing(describe, topicResource, stateTopic, false, "whether all transaction coordinators were queried (a hosted service may hide this topic regardless of ACLs)")
		case lag.ReasonNoDescribeOnCluster:
			r.addMissing(describe, clusterResource, "", false, whetherDenied)
		}
	}
}

// aclsForErrors adds the ACLs of denied requests.
func (r *reporter) aclsForErrors() {
	for _, m := range r.view.Missed {
		if m.Kind != lag.MissUnauthorized {
			continue
		}
		switch object := m.Resource.Name; m.Resource.Type {
		case lag.ResourceTopic:
			harmless := !selected(r.Topics, object)
			switch m.API {
			case lag.APIDescribeProducers:
				r.addMissing(read, topicResource, object, harmless, "which transaction holds its partitions (no record is read)")
			case lag.APIFetch, lag.APITransactionLog: // see aclsForRecords
			default:
				r.addMissing(describe, topicResource, object, harmless, "its offsets")
			}
		case lag.ResourceGroup:
			r.aclForGroup(m)
		case lag.ResourceTransactionalIDs:
			r.addMissing(describe, idResource, wildcard, len(r.report.Transactions) == 0, "which transactional ID holds a partition, and whether the transaction is ownerless")
		case lag.AllTopics, lag.AllGroups: // see aclsForListing
		case lag.ResourceCluster:
			r.addMissing(describe, clusterResource, "", len(r.report.Transactions) == 0, whetherDenied)
		default:
			r.report.Missing = append(r.report.Missing, Missing{
				Right: "an ACL that " + subject(m) + " requires", Hides: fmt.Sprintf("the response to a request (%s); the broker's authorizer log names the ACL", printable(m.Detail)),
			})
		}
	}
}

// aclForGroup adds the ACL of a denied group request: on the group, or on a topic that
// it consumes.
func (r *reporter) aclForGroup(m lag.Miss) {
	const topicAuthorizationFailed = 29
	group := m.Resource.Name
	harmless := !selected(r.Groups, group)
	switch {
	case m.Topic != "":
		r.addMissing(describe, topicResource, m.Topic, harmless, "the committed offsets of group %s on it", name(group))
	case m.Code == topicAuthorizationFailed:
		r.addMissing(describe, topicResource, wildcard, harmless, "the members of group %s: Kafka denies the request if one assigned topic lacks the ACL", name(group))
	default:
		r.addMissing(describe, groupResource, group, harmless, "its members and committed offsets")
	}
}

// aclsForIsolation adds the ACL that shows whether a stall blocks a selected share group.
func (r *reporter) aclsForIsolation() {
	for _, reader := range r.unknownIsolation() {
		held := func(p lag.PartitionView) bool { return r.held(reader.topic, p.Number) }
		if slices.ContainsFunc(r.topics[reader.topic].Partitions, held) {
			r.addMissing(describeConfigs, groupResource, reader.group, false,
				"its share.isolation.level: with read_committed, a transaction blocks it on %s", name(reader.topic))
		}
	}
}

// aclsForListing adds the ACLs without which Kafka silently omits topics, groups or
// transactional IDs.
func (r *reporter) aclsForListing() {
	probes := r.probes()
	if denied(probes.AllTopics) || r.missed(lag.AllTopics) {
		r.addMissing(describe, topicResource, wildcard, r.sees(r.Topics, func(n string) bool { return r.topics[n] != nil }),
			"some topics and the committed offsets on them: Kafka omits them without an error")
	}
	if denied(probes.AllGroups) || r.missed(lag.AllGroups) {
		r.addMissing(describe, groupResource, wildcard, r.sees(r.Groups, r.seesGroup),
			"some groups: Kafka omits them without an error")
	}
	if denied(probes.AllTransactionalIDs) {
		unnamed := slices.ContainsFunc(r.report.Transactions, func(t Transaction) bool { return t.TransactionalID == "" })
		r.addMissing(describe, idResource, wildcard, !unnamed,
			"the IDs and deadlines of some transactions, which the pages on timeouts need")
	}
}

// probes returns the results of the audit's ACL probes, which are unknown without an audit.
func (r *reporter) probes() lag.Sight {
	if r.audited == nil {
		return lag.Sight{}
	}
	return r.audited.Sight
}

// denied reports whether a probe has shown that an ACL is missing.
func denied(probe lag.Optional[bool]) bool { return probe == lag.Known(false) }

// missed reports whether the sweep had an authorization error for a resource type.
func (r *reporter) missed(all lag.ResourceType) bool {
	return slices.ContainsFunc(r.view.Missed, func(m lag.Miss) bool {
		return m.Kind == lag.MissUnauthorized && m.Resource.Type == all
	})
}

// sees reports whether names is not empty and every name is visible.
func (r *reporter) sees(names []string, there func(string) bool) bool {
	return len(names) > 0 && !slices.ContainsFunc(names, func(n string) bool { return !there(n) })
}

// seesGroup reports whether a group was listed.
func (r *reporter) seesGroup(group string) bool {
	return slices.ContainsFunc(r.view.Groups, func(g lag.GroupView) bool { return g.Name == group })
}

// aclsForRecords adds the Read ACLs needed to decide whether a group is stopped.
func (r *reporter) aclsForRecords() {
	for _, f := range r.report.Groups {
		if f.Kind == KindUndetermined && r.unreadable[f.Topic] {
			r.addMissing(read, topicResource, f.Topic, false, "whether groups that do not commit on it have records to read")
		}
	}
}

// aclsForAudit adds the ACLs that the audit lacked.
func (r *reporter) aclsForAudit() {
	if r.audited == nil || r.narrowed() {
		return
	}
	for _, c := range r.audited.Checks {
		switch c.Gap {
		case lag.GapNoDescribeConfigsOnCluster:
			r.addMissing(describeConfigs, clusterResource, "", true, "transaction.max.timeout.ms and transaction.partition.verification.enable")
		case lag.GapNoDescribeConfigsOnTopic:
			r.addMissing(describeConfigs, topicResource, wildcard, true, "min.insync.replicas, unclean.leader.election.enable, and the retention, which the alerts on deadlines need")
		case lag.GapNoReadOnTopic:
			r.addMissing(read, topicResource, wildcard, true, "what some pages need: hanging transactions, repeated timeouts, and whether a small lag is a record")
		}
	}
}
