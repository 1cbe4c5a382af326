package suggest

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// transactionalIDs returns the IDs of all producers, sorted.
func (o *Observations) transactionalIDs() (ids []string) {
	for _, p := range o.producers {
		ids = append(ids, p.ids...)
	}
	slices.Sort(ids)
	return ids
}

// nameOf returns the name under which the configuration in effect has a transactional ID.
func (s *suggester) nameOf(id string) string {
	return identity.Of(s.declared.ApplicationOf(id), id)
}

// undeclared reports whether neither an entry nor a list applies to a producer. A producer that a reload has
// renamed counts under its new name, from its next transaction on.
func (s *suggester) undeclared(name string, p *producer) bool {
	declared := func(id string) bool { return s.nameOf(id) != name || s.declared.TransactionDuration(id) > 0 }
	return !s.entries[name] && !slices.ContainsFunc(p.ids, declared)
}

// withProducer adds an undeclared producer to the entry of the group with its name, which may be nil.
func (s *suggester) withProducer(e *entry, name string, p *producer) *entry {
	if e == nil {
		e = &entry{name: name}
		if s.declared.ApplicationOf(p.ids[0]) == config.OtherApplication {
			e.doubt = "The exporter finds no application name in this ID. Choose one, and widen the pattern if the ID changes."
		}
	}
	if ambiguous(name) {
		e.doubt = ambiguousName
	}
	for _, id := range p.ids {
		// The name stays literal, so that the pattern for billing-0 matches neither billing-eu-0 nor billing2-0.
		_, suffix, _ := strings.Cut(id, name)
		prefix := strings.TrimSuffix(id, suffix)
		pattern := literal(prefix) + generalize(suffix)
		if s.matchesOthers(pattern, prefix, name) {
			pattern = exact(id) // the entry's name covers the next IDs
		}
		e.transactionalIDs = append(e.transactionalIDs, pattern)
	}
	slices.Sort(e.transactionalIDs)
	e.transactionalIDs = slices.Compact(e.transactionalIDs)
	// Without a duration, the exporter goes on learning one. That suits a producer whose transactions are too
	// short to matter, or have been much longer than usual.
	if duration := roundUp(p.usual); p.longest <= cadence.LateAfter(0, duration) {
		e.transactionDuration = duration
	}
	return e
}

// matchesOthers reports whether a pattern matches a known ID of another application, as it can with the
// operator's own patterns in transactions.applications. All that it matches begins with prefix.
func (s *suggester) matchesOthers(pattern, prefix, name string) bool {
	re, err := regexp.Compile("^" + pattern + "$")
	if err != nil {
		return true
	}
	first, _ := slices.BinarySearch(s.ids, prefix)
	for _, id := range s.ids[first:] {
		if !strings.HasPrefix(id, prefix) {
			break
		}
		if re.MatchString(id) && s.nameOf(id) != name {
			return true
		}
	}
	return false
}
