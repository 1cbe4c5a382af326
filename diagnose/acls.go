package diagnose

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/judge/advice"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/internal/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Missing is a missing ACL.
type Missing struct {
	// Right is the operation and resource: "READ on topic orders".
	Right string `json:"right"`
	// Hides is the data that is unavailable without the ACL.
	Hides string `json:"hides"`
	// Grant is the command that adds the ACL. It is empty if the ACL is unknown, a Deny
	// ACL is the cause, or authorization is external.
	Grant string `json:"grant,omitempty"`
	// Permission says what to grant and where, if authorization is external.
	Permission string `json:"permission,omitempty"`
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

// The data that the requests provide.
const (
	whetherDenied    = "the Deny ACLs on transactional IDs, which are needed to prove that a transaction is ownerless"
	whichTransaction = "which transaction holds its partitions (no record is read)"
	whichID          = "which transactional ID holds a partition, and whether the transaction is ownerless"
	whetherRecords   = "whether groups that do not commit on it have records to read"
	logDirectories   = "the log directories of the log_dirs collector"
	whatPagesNeed    = "what some pages need (diagnose --setup lists them)"
)

// maxProbedTopics is how many topics without the Read ACL get a command each. A principal that lacks
// more needs a pattern.
const maxProbedTopics = 10

// wildcard is the resource name that matches all resources.
const wildcard = "*"

// addMissing adds a missing ACL once. A narrowed report omits harmless ACLs, unless it selects their resource.
func (r *reporter) addMissing(op operation, on resource, object string, harmless bool, hides string, a ...any) {
	named := on == topicResource && slices.Contains(r.Topics, object) || on == groupResource && slices.Contains(r.Groups, object)
	if !harmless || !r.narrowed() || named {
		r.listMissing(op, on, object, harmless, hides, a...)
	}
}

// listMissing is addMissing for any selection.
func (r *reporter) listMissing(op operation, on resource, object string, harmless bool, hides string, a ...any) {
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
		m.Right = onAll(op, on)
		target = option(target, object)
	default:
		m.Right = fmt.Sprintf("%s on %s %s", op.name, on.noun, name(object))
		target = option(target, object)
	}
	switch {
	case r.Authorization != advice.KafkaACLs:
		m.Permission = fmt.Sprintf("Allow this principal %s in %s.",
			r.Authorization.Name(advice.Permission{Operation: op.option, Resource: on.option}), r.Authorization.Service())
	case m.Find == "":
		m.Grant = advice.Grant(r.tool("kafka-acls.sh"), r.Principal(), op.option, target)
	}
	for i := range r.report.Missing {
		if known := &r.report.Missing[i]; known.Right == m.Right {
			known.Harmless = known.Harmless && harmless
			return
		}
	}
	r.report.Missing = append(r.report.Missing, m)
}

// onAll names the ACL for an operation on all resources of a type.
func onAll(op operation, on resource) string {
	return fmt.Sprintf("%s on %s *", op.name, plural(on.noun))
}

// someIDsDenied reports whether Deny ACLs explain a hidden transactional ID. That is
// the case if the ACL probe shows a grant on all IDs.
func (r *reporter) someIDsDenied() bool {
	return r.Authorization == advice.KafkaACLs && r.probes().AllTransactionalIDs == lag.Known(true)
}

// noACLRevealsLog reports whether __transaction_state, if it is not listed, does not exist for clients.
func (r *reporter) noACLRevealsLog() bool {
	return r.view.NoTransactionLog || r.probes().AllTopics == lag.Known(true)
}

// collectMissingACLs lists the missing ACLs, harmless ACLs last. They come from denied requests,
// unknown verdicts and ACL probes.
func (r *reporter) collectMissingACLs() {
	r.aclForTransactionLog()
	r.aclsForVerdicts()
	r.aclsForErrors()
	r.aclsForListing()
	r.aclsForRecords()
	r.aclsForIsolation()
	r.aclsForRecentDenials()
	r.aclsForAudit()
	r.aclsForProbes()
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

// aclForTransactionLog adds the ACL of a denied txnlog collector. Read implies Describe, so it also
// reveals a hidden topic.
func (r *reporter) aclForTransactionLog() {
	concerned := !r.narrowed() || r.showsProducers()
	if concerned && r.judged.LogGap.State == condition.GapOpen && r.view.Failure == "" {
		r.listMissing(read, topicResource, stateTopic, !r.needsTransactionLog(), "%s from the txnlog collector (if you cannot grant it, turn off collectors.txnlog)", onlyInLog)
	}
}

// aclsForVerdicts adds the ACLs that cause unknown verdicts.
func (r *reporter) aclsForVerdicts() {
	for i := range r.report.Transactions {
		t := &r.report.Transactions[i]
		switch t.Reason {
		case lag.ReasonNoReadOnTopic:
			for _, p := range t.Partitions {
				r.addMissing(read, topicResource, p.Topic, false, whichTransaction)
			}
		case lag.ReasonNoDescribeOnTransactionalID:
			r.addMissing(describe, idResource, wildcard, false, whichID)
		case lag.ReasonNoTransactionState:
			if denied(r.probes().AllTransactionalIDs) {
				continue // a hidden ID is the likelier cause, and aclsForListing names it
			}
			if !r.probes().AllTransactionalIDs.IsKnown() {
				r.addMissing(describe, idResource, wildcard, false, "the transactional ID, if it is one that this principal may not describe")
			}
			if !r.noACLRevealsLog() {
				r.addMissing(describe, topicResource, stateTopic, false, "whether all transaction coordinators were queried (a hosted service may hide this topic regardless of ACLs)")
			}
		case lag.ReasonNoDescribeOnCluster:
			r.addMissing(describe, clusterResource, "", false, whetherDenied)
		}
	}
}

// aclsForErrors adds the ACLs of denied requests.
func (r *reporter) aclsForErrors() {
	for _, m := range r.view.Missed {
		if m.Kind != lag.MissUnauthorized || m.API == denial.Probe || denial.OfLog(m) {
			continue
		}
		switch object := m.Resource.Name; m.Resource.Type {
		case lag.ResourceTopic:
			harmless := !selected(r.Topics, object)
			switch m.API {
			case lag.APIDescribeProducers:
				r.addMissing(read, topicResource, object, harmless, whichTransaction)
			case lag.APIFetch: // see aclsForRecords and aclsForRecentDenials
			default:
				r.addMissing(describe, topicResource, object, harmless, "its offsets")
			}
		case lag.ResourceGroup:
			r.aclForGroup(m)
		case lag.ResourceTransactionalIDs:
			r.addMissing(describe, idResource, wildcard, len(r.report.Transactions) == 0, whichID)
		case lag.AllTopics, lag.AllGroups: // see aclsForListing
		case lag.ResourceCluster:
			r.addMissing(describe, clusterResource, "", len(r.report.Transactions) == 0, whetherDenied)
		default:
			r.aclForBroker(m)
		}
	}
}

// aclForBroker adds the ACL of a request that a broker has denied as a whole.
func (r *reporter) aclForBroker(m lag.Miss) {
	switch m.API {
	case lag.APIDescribeLogDirs:
		r.addMissing(describe, clusterResource, "", false, logDirectories)
	case lag.APIListGroups:
		r.addMissing(describe, clusterResource, "", false, "the list of groups")
	case lag.APIListTransactions, lag.APIDescribeTransactions:
		r.addMissing(describe, idResource, wildcard, false, whichID)
	default:
		r.report.Missing = append(r.report.Missing, Missing{
			Right: "an ACL that " + subject(m) + " requires", Hides: fmt.Sprintf("the response to a request (%s); the broker's authorizer log names the ACL", printable(m.Detail)),
		})
	}
}

// aclsForRecentDenials adds the ACLs of occasional requests, which the last sweep may not have sent.
func (r *reporter) aclsForRecentDenials() {
	for _, request := range r.denials.sorted() {
		when := ""
		if ago := r.view.Ended.Sub(r.denials[request]); ago > 0 {
			when = " (last denied " + span(ago) + " ago)"
		}
		switch request.api {
		case lag.APIFetch:
			if request.resource.Type == lag.ResourceTopic {
				r.addMissing(read, topicResource, request.resource.Name, true, "%s", whetherRecords+when)
			}
		case lag.APIDescribeProducers:
			r.addMissing(read, topicResource, request.resource.Name, true, "%s", whichTransaction+when)
		case lag.APIDescribeTransactions:
			r.addMissing(describe, idResource, wildcard, true, "%s", whichID+when)
		case lag.APIDescribeACLs:
			r.addMissing(describe, clusterResource, "", true, "%s", whetherDenied+when)
		}
	}
}

// aclsForProbes adds the ACLs that a one-off diagnosis has tested for a running exporter.
func (r *reporter) aclsForProbes() {
	var topics []string
	for _, m := range r.view.Missed {
		switch {
		case m.API != denial.Probe:
		case m.Resource.Type == lag.ResourceTopic:
			topics = append(topics, m.Resource.Name)
		default:
			r.addMissing(describe, clusterResource, "", true, logDirectories)
		}
	}
	grantsAll := func(m Missing) bool { return m.Right == onAll(read, topicResource) }
	if slices.ContainsFunc(r.report.Missing, grantsAll) {
		return // the audit has named the ACL already
	}
	if len(topics) > maxProbedTopics && len(r.Topics) == 0 {
		r.addMissing(read, topicResource, wildcard, true, "%s (denied on %s)", whatPagesNeed, enumerate(topics))
		return
	}
	for _, topic := range topics {
		r.addMissing(read, topicResource, topic, true, whatPagesNeed)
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

// aclsForIsolation adds the ACL that shows whether a stall blocks a share group. Only a report on that
// group during a stall needs it.
func (r *reporter) aclsForIsolation() {
	for _, reader := range r.unknownIsolation() {
		held := func(p lag.PartitionView) bool { return r.held(reader.topic, p.Number) }
		if slices.ContainsFunc(r.topics[reader.topic].Partitions, held) {
			r.addMissing(describeConfigs, groupResource, reader.group, false,
				"its share.isolation.level: with read_committed, a transaction blocks it on %s", name(reader.topic))
		}
	}
	for i := range r.view.Groups {
		if g := &r.view.Groups[i]; g.IsolationAssumed {
			r.addMissing(describeConfigs, groupResource, g.Name, true, "its share.isolation.level, so read_uncommitted is assumed")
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
			r.addMissing(read, topicResource, f.Topic, false, whetherRecords)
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
			if !r.WithholdsRead { // the audit does not say on which topics
				r.addMissing(read, topicResource, wildcard, true, whatPagesNeed)
			}
		}
	}
}
