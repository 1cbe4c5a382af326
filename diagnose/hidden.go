package diagnose

import (
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/grant"
	"github.com/lso-exporter/lso-exporter/lag"
)

// This file reports the topics that ACLs hide: those that have vanished from the views, and those that only
// a probe can find.

// DeniedTopics has the names and prefixes of monitored topics that a probe may not describe. Each has
// the earliest time from which that may be so.
type DeniedTopics map[grant.Name]time.Time

// Probed sets the result of the last probe. The watch does not modify it.
func (w *Watch) Probed(denied DeniedTopics) { w.denied = denied }

// hiddenData is what Describe on a topic provides.
const hiddenData = "the partitions, transactions and committed offsets there"

// aclsForHiddenTopics adds the ACLs of the topics that the views have lost.
func (r *reporter) aclsForHiddenTopics() {
	var covered []grant.Name
	for _, topic := range r.view.Hidden {
		r.acls.Deny(grant.Topics, topic)
		if n := (grant.Name{Text: topic}); r.covers(n) {
			covered = append(covered, n)
		}
	}
	r.addHidden(covered, false, hiddenData+", so alerts on them stay open. "+lag.HiddenLasts)
}

// aclsForDeniedTopics adds the ACLs of the topics that the probe has found.
func (r *reporter) aclsForDeniedTopics() {
	if denied(r.probes().AllTopics) {
		return // aclsForListing has one entry for all
	}
	var recent, old []grant.Name
	for n, since := range r.denied {
		switch inView := !n.Prefix && r.view.Topic(n.Text) != nil; {
		case inView || !r.covers(n):
		case r.view.Ended.Sub(since) >= lag.HiddenAtMost: // the ACL may have outlived its topic
			old = append(old, n)
		default:
			recent = append(recent, n)
		}
	}
	if !r.Unending { // see pastDenial
		for _, n := range recent {
			if !n.Prefix {
				r.acls.Deny(grant.Topics, n.Text)
			}
		}
	}
	const hides = hiddenData + ", if any exist (topics.exclude can leave them out)"
	r.addHidden(recent, false, hides)
	r.addHidden(old, true, hides)
}

// addHidden adds the Describe ACL on some names and prefixes.
func (r *reporter) addHidden(names []grant.Name, harmless bool, hides string) {
	slices.SortFunc(names, func(a, b grant.Name) int { return strings.Compare(a.Text, b.Text) })
	perEntry := 1
	if len(names) > maxSingleTopics {
		perEntry = grant.NamesPerCommand
	}
	for _, prefixes := range []bool{false, true} { // one command takes only one type of pattern
		ofType := slices.DeleteFunc(slices.Clone(names), func(n grant.Name) bool { return n.Prefix != prefixes })
		for part := range slices.Chunk(ofType, perEntry) {
			r.addMissing(describe, target{grant.Topics, part}, harmless, "%s", hides)
		}
	}
}

// covers reports whether the selection includes a hidden topic, or may include one with a hidden prefix.
//
// A producer may write to any topic. A group covers the topics that it is assigned, or on which a view has had
// its offsets. Kafka does not tell whether it has offsets on any other.
func (r *reporter) covers(hidden grant.Name) bool {
	if !r.Narrowed() || r.ofProducers() {
		return true
	}
	matches := func(topic string) bool {
		visible := r.view.Topic(topic) != nil && !r.view.Hides(topic) // a narrower ACL can open a topic under the prefix
		return !visible && grant.Names{hidden: true}.Covers(grant.Name{Text: topic})
	}
	if slices.ContainsFunc(r.Topics, matches) {
		return true
	}
	for _, g := range r.selected.groups {
		read := func(topic string) bool { return matches(topic) && r.selected.namesGroupOn(g.Name, topic) }
		if slices.ContainsFunc(inputsOf(g), read) {
			return true
		}
	}
	return false
}
