package diagnose

import (
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

var (
	filterUnmatched   = omission{"nothing_selected", "%s"}
	filterMistyped    = omission{"nothing_selected", "%s; did you mean --%s.include=%s?"}
	filterHidesBlocks = omission{"filtered", "the topic filter can hide partitions that the transactional ID blocks; remove it, or ask only about its topics with --topic"}
	collectorDisabled = omission{"disabled", "the %[1]s collector is disabled; enable it with --collector.%[1]s"}
)

// checkFilterMatches reports the filters that select nothing.
func (r *reporter) checkFilterMatches() {
	for _, u := range r.view.Unmatched {
		ofNamedTopics := u.Selection == lag.SelectTopics && len(r.Topics) > 0
		ofNamedGroups := u.Selection == lag.SelectGroups && len(r.Groups) > 0
		switch likely := r.LikelyFilters[u.Selection]; {
		case ofNamedTopics, ofNamedGroups: // reported by name
		case likely != "":
			r.omit(filterMistyped.of(string(u.Selection), u, u.Selection, quote.Shell(likely)))
		default:
			r.omit(filterUnmatched.of(string(u.Selection), u))
		}
	}
}

// checkTopicFilter reports a filter beside a named transactional ID, which may write to any topic.
func (r *reporter) checkTopicFilter() {
	if r.TopicsFiltered && len(r.TransactionalIDs) > 0 {
		r.omit(filterHidesBlocks.of("topics"))
	}
}

func (r *reporter) checkCollectors() {
	for _, collector := range r.view.Coverage.Disabled {
		r.omit(collectorDisabled.of("collector "+collector, collector))
	}
}
