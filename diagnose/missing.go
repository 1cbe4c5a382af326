package diagnose

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/grant"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Missing is a missing ACL.
type Missing struct {
	// Right is the operation and resource: "READ on topic orders".
	Right string `json:"right"`
	// Hides is the data that is unavailable without the ACL.
	Hides string `json:"hides"`
	// Grant is the command that adds the ACL. It is empty if the ACL is unknown, if adding it could
	// lock other principals out, or if authorization is external.
	Grant string `json:"grant,omitempty"`
	// Permission says what to grant and where, if authorization is external.
	Permission string `json:"permission,omitempty"`
	// Find is the command that lists the cluster's ACLs, if no grant is known to be safe.
	Find string `json:"find,omitempty"`
	// Harmless means that this report's status does not depend on the ACL. Alerts may.
	Harmless bool `json:"harmless,omitempty"`
}

// ACLNote says how to run the commands of the missing ACLs. It is empty if none has a command.
func (r *Report) ACLNote() string {
	if slices.ContainsFunc(r.Missing, func(m Missing) bool { return m.Grant != "" || m.Find != "" }) {
		return advice.AsAdministrator
	}
	return ""
}

// operation is an ACL operation: its protocol name and its kafka-acls.sh name.
type operation struct{ name, option string }

var (
	read            = operation{"READ", "Read"}
	describe        = operation{"DESCRIBE", "Describe"}
	describeConfigs = operation{"DESCRIBE_CONFIGS", "DescribeConfigs"}
)

// nouns names one resource of each type that has names.
var nouns = map[grant.Resource]string{grant.Topics: "topic", grant.Groups: "group", grant.IDs: "transactional id"}

// A target is what a missing ACL is on: one name, all names, or the names that fit into one command.
type target struct {
	on    grant.Resource
	names []grant.Name
}

// every returns the target of an ACL on all resources of a type.
func every(on grant.Resource) target { return target{on, []grant.Name{grant.All}} }

// denial returns the target of an ACL on names that Kafka has denied, and records that as evidence.
func (r *reporter) denial(on grant.Resource, names ...string) target {
	for _, text := range names {
		r.acls.Deny(on, text)
	}
	return targetOf(on, names...)
}

func targetOf(on grant.Resource, names ...string) target {
	t := target{on: on}
	for _, text := range names {
		t.names = append(t.names, grant.Name{Text: text})
	}
	return t
}

// pastDenial is denial for the audit, or for an earlier sweep. In a running exporter, those can be hours
// old. Somebody may have removed the resource's last ACL since, so they are no evidence that it is closed.
func (r *reporter) pastDenial(on grant.Resource, names ...string) target {
	if r.Unending {
		return targetOf(on, names...)
	}
	return r.denial(on, names...)
}

// clusterDenial is denial for the cluster.
func (r *reporter) clusterDenial() target { return r.denial(grant.Cluster, grant.ClusterName.Text) }

// recordUnusedDenials records the audit's evidence on whether a wildcard is safe.
func (r *reporter) recordUnusedDenials() {
	if r.audited == nil {
		return
	}
	types := map[lag.ResourceType]grant.Resource{
		lag.ResourceTopic: grant.Topics, lag.ResourceGroup: grant.Groups, lag.ResourceTransactionalIDs: grant.IDs,
	}
	for _, unused := range r.audited.DeniedUnused {
		r.pastDenial(types[unused.Type], unused.Name)
	}
}

// addMissing adds a missing ACL once. A narrowed report omits harmless ACLs, unless it selects their resource.
func (r *reporter) addMissing(op operation, t target, harmless bool, hides string, a ...any) {
	object := t.names[0].Text
	named := t.on == grant.Topics && slices.Contains(r.Topics, object) || t.on == grant.Groups && r.selected.NamesGroup(object)
	if !harmless || !r.Narrowed() || named {
		r.listMissing(op, t, harmless, hides, a...)
	}
}

// listMissing is addMissing for any selection.
func (r *reporter) listMissing(op operation, t target, harmless bool, hides string, a ...any) {
	safe := !slices.ContainsFunc(t.names, func(n grant.Name) bool { return !r.acls.Safe(t.on, n) })
	m := Missing{Right: op.name + " on " + t.describe(safe), Hides: fmt.Sprintf(hides, a...), Harmless: harmless}
	if !safe {
		m.Hides += "; diagnose --setup says what is safe to grant"
	}
	switch tool := r.toolWith("kafka-acls.sh", advice.AdminFile); {
	case r.Authorization != advice.KafkaACLs:
		m.Permission = fmt.Sprintf("Allow this principal %s in %s.",
			r.Authorization.Name(advice.Permission{Operation: op.option, Resource: t.on.Flag}), r.Authorization.Service())
	case safe:
		m.Grant = r.acls.Commands(grant.Grantee{Tool: tool, Principal: r.Principal()}, op.option, t.on, t.names...)[0]
	default:
		m.Find = tool + " --list"
	}
	for i := range r.report.Missing {
		if known := &r.report.Missing[i]; known.Right == m.Right {
			known.Harmless = known.Harmless && harmless
			return
		}
	}
	r.report.Missing = append(r.report.Missing, m)
}

// describe names a target. It names the wildcard only if that is safe to grant.
func (t target) describe(safe bool) string {
	var texts []string
	for _, n := range t.names {
		texts = append(texts, quote.Name(n.Text))
	}
	switch noun, first := nouns[t.on], t.names[0]; {
	case t.on == grant.Cluster:
		return t.on.Plural
	case first == grant.All && safe:
		return text.Plural(noun) + " *"
	case first == grant.All:
		return "some " + text.Plural(noun)
	case first.Prefix:
		return text.Plural(noun) + " with the prefix " + enumerate(texts)
	default:
		return text.Noun(len(texts), noun) + " " + enumerate(texts)
	}
}

// maxSingleTopics is how many topics without an ACL get an entry each. More would scroll the report away.
const maxSingleTopics = 10

// addDeniedTopics adds a harmless ACL by name, on each of some topics that Kafka has denied.
func (r *reporter) addDeniedTopics(op operation, topics []string, hides string) {
	perEntry := 1
	switch many := len(topics) > maxSingleTopics && !r.Narrowed(); {
	case many && r.Unending: // it prints no command, so one entry suffices
		perEntry = len(topics)
	case many:
		perEntry = grant.NamesPerCommand
	}
	for part := range slices.Chunk(topics, perEntry) {
		r.addMissing(op, r.pastDenial(grant.Topics, part...), true, "%s", hides)
	}
}
