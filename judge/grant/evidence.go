// Package grant decides which ACLs are safe to add, and builds the commands that add them.
//
// With allow.everyone.if.no.acl.found=true, a resource is open to every principal until the first ACL of
// any principal matches it. A new ACL then closes it to all the others. So a grant is safe only on
// resources that are closed already. [Evidence.Safe] decides that for every grant that the program prints.
package grant

import (
	"slices"
	"strings"
)

// Unused are names that no resource has, and that are valid for every type. Each begins with another
// class of character, so that the prefixed ACLs of an open cluster do not match them all.
var Unused = []string{
	"-.lso-exporter.unused", "_.lso-exporter.unused", "7.lso-exporter.unused", "Q.lso-exporter.unused", "x.lso-exporter.unused",
}

// Evidence is what Kafka's responses show about the ACLs of a cluster. The zero value shows nothing.
type Evidence struct {
	// Listed has the patterns of all principals' ACLs. It is nil unless Kafka has listed them.
	Listed map[Resource]Names

	denied map[Resource]Names
}

// Deny records that Kafka has denied some operation on a name.
func (e *Evidence) Deny(on Resource, name string) {
	if e.denied == nil {
		e.denied = make(map[Resource]Names)
	}
	if e.denied[on] == nil {
		e.denied[on] = make(Names)
	}
	e.denied[on][Name{Text: name}] = true
}

// Safe reports whether adding an ACL on n with kafka-acls.sh takes no access from any principal.
//
// A denied name has an ACL already, or the cluster denies by default. That proves nothing for a prefix of
// that name: an ACL on the prefix "billing-" closes "billing-1", and leaves "billing.events" open.
func (e *Evidence) Safe(on Resource, n Name) bool {
	if n != All && !reachesKafka(n.Text) {
		return false
	}
	n = Pattern(n.Text, n.Prefix)
	return e.denied[on][n] || e.Listed[on].Covers(n) || e.deniesUnused(on)
}

// deniesUnused reports whether the denials of the unused names show that a whole type is closed.
func (e *Evidence) deniesUnused(on Resource) bool {
	unexplained := 0
	for _, text := range Unused {
		if n := (Name{Text: text}); e.denied[on][n] && !e.Listed[on].Covers(n) {
			unexplained++
		}
	}
	if e.Listed != nil { // only the default denies a name that no ACL matches
		return unexplained > 0
	}
	return unexplained == len(Unused)
}

// reachesKafka reports whether a name on a command line arrives unchanged in an ACL. kafka-acls.sh trims
// spaces and control characters, and an argument ends at a NUL. The ACL would be on another resource.
func reachesKafka(name string) bool {
	trimmed := strings.TrimFunc(name, func(r rune) bool { return r <= ' ' })
	return name != "" && trimmed == name && !strings.ContainsRune(name, 0)
}

// DeniesByDefault reports whether every resource is closed, so that no grant can take access away.
func (e *Evidence) DeniesByDefault() bool {
	open := func(on Resource) bool { return !e.Safe(on, All) }
	return e.Safe(Cluster, ClusterName) && !slices.ContainsFunc([]Resource{Topics, Groups, IDs}, open)
}
