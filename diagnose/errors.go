package diagnose

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
)

// errorSentences has a sentence for every kind of collection error except a missing ACL.
var errorSentences = map[lag.MissKind]string{
	lag.MissUnreachable:        "%s could not be reached",
	lag.MissTLS:                "the TLS handshake with %s failed",
	lag.MissAuthentication:     "authentication with %s failed",
	lag.MissTimeout:            "%s did not respond in time",
	lag.MissSuspended:          "%s is in backoff after an earlier failure",
	lag.MissThrottled:          "%s throttles this client",
	lag.MissWrongCluster:       "the address of %s leads to another cluster",
	lag.MissWrongBroker:        "the address of %s leads to another broker, so its partitions, groups and transactions were not read",
	lag.MissNoLeader:           "%s has partitions without a leader",
	lag.MissLeaderChanged:      "%s has partitions whose leader changed or failed during the sweep",
	lag.MissOffsetNotAvailable: "%s has partitions whose new leader has no high watermark yet",
	lag.MissTopicGone:          "%s was deleted during the sweep",
	lag.MissInconsistent:       "%s have inconsistent offsets: a log may have been truncated or re-created during the sweep",
	lag.MissNoCoordinator:      "%s has no available coordinator",
	lag.MissAPIMissing:         "%s does not support a required API",
	lag.MissDeadline:           "the sweep reached a limit before it had read everything from %s",
	lag.MissOther:              "%s returned an error",
}

// apiGap is the data that an unsupported API hides. A gap is harmless if a report without findings
// does not depend on that data.
type apiGap struct {
	hides    string
	harmless bool
}

var apiGaps = map[lag.API]apiGap{
	lag.APIListGroups:                {"its groups", false},
	lag.APIDescribeGroups:            {"the members of classic groups", false},
	lag.APIConsumerGroupDescribe:     {"the members of consumer groups", false},
	lag.APIStreamsGroupDescribe:      {"the members of streams groups", false},
	lag.APIOffsetFetch:               {"committed offsets", false},
	lag.APIPendingOffsets:            {"pending transactional offsets", false},
	lag.APILogStart:                  {"log start offsets", false},
	lag.APIHighWatermark:             {"high watermarks", false},
	lag.APILastStable:                {"last stable offsets", false},
	lag.APIShareGroupDescribe:        {"the members of share groups", true},
	lag.APIDescribeShareGroupOffsets: {"the offsets of share groups", true},
	lag.APILogEnd:                    {"log end offsets", true},
	lag.APIFetch:                     {"whether records are readable", true},
	lag.APITimestamps:                {"the age of unread records", true},
	lag.APIDescribeProducers:         {"the producers that block partitions", true},
	lag.APIListTransactions:          {"its transactions", true},
	lag.APIDescribeTransactions:      {"the state of transactions", true},
	lag.APIDescribeACLs:              {"the ACLs on transactional IDs", true},
	lag.APIDescribeConfigs:           {"broker and topic properties", true},
	lag.APILastStableAgain:           {"whether partitions are still stalled", true},
	lag.APITransactionLog:            {"its transaction log", true},
	lag.APITransactionLogEnds:        {"the end of its transaction log", true},
}

// cannotListTransactions replaces the command kafka-transactions.sh list where that would fail.
const cannotListTransactions = "The brokers cannot list transactions, which needs Kafka 3.0 or later."

// hidesVerdict reports whether the lack of an API leaves a reported transaction unknown.
func (r *reporter) hidesVerdict(api lag.API) bool {
	_, ofVerdicts := denial.TransactionAPIs[api]
	return ofVerdicts && slices.ContainsFunc(r.report.Transactions, func(t Transaction) bool { return t.Reason == lag.ReasonAPIMissing })
}

// collectionErrors lists the errors other than missing ACLs.
func (r *reporter) collectionErrors() {
	if r.view.Failure != "" {
		seen := "no broker responded: "
		if slices.ContainsFunc(r.view.Missed, func(m lag.Miss) bool { return m.Rejected }) {
			seen = "no broker accepted the authentication or the TLS handshake: "
		}
		r.omit(NotChecked{
			Kind: "failure", Subject: "the cluster", Count: 1, Detail: r.view.FailureLine(),
			Sentence: seen + quote.Printable(r.view.FailureLine()),
		})
		return
	}
	for _, m := range r.view.Missed {
		if m.Kind == lag.MissUnauthorized {
			continue // reported by missingACLs
		}
		if m.LogBehind() {
			r.logBehind(m)
			continue
		}
		form, ok := errorSentences[m.Kind]
		if !ok {
			panic(fmt.Sprintf("diagnose: no sentence for the error kind %q", m.Kind))
		}
		sentence := fmt.Sprintf(form, subject(m))
		gap, known := apiGaps[m.API]
		known = known && m.Kind == lag.MissAPIMissing
		if known {
			sentence = fmt.Sprintf("%s cannot report %s: the API is not supported", subject(m), gap.hides)
		}
		if m.Detail != "" {
			sentence += " (" + quote.Printable(m.Detail) + ")"
		}
		if version := denial.TransactionAPIs[m.API]; known && version != "" {
			sentence += "; it came with Kafka " + version
		}
		apiNotNeeded := known && gap.harmless && !r.hidesVerdict(m.API)
		harmless := apiNotNeeded || r.selected.elsewhere(m.Resource) || r.unrelatedError(m.Resource)
		if !harmless {
			sentence += r.explainConnection(m.Resource)
		}
		r.omit(NotChecked{Kind: string(m.Kind), Subject: m.Subject, Count: m.Count, Detail: m.Detail, Sentence: sentence, Harmless: harmless})
	}
	for _, g := range r.Groups {
		if !r.seesGroup(g) && !r.hasGroupError(g) {
			r.omit(r.notListed("group", g, r.GroupsFiltered))
		}
	}
	r.groupsWithoutCommits()
	for _, t := range r.Topics {
		if r.view.Topic(t) == nil {
			r.omit(r.notListed("topic", t, r.TopicsFiltered))
		}
	}
}

// logBehind reports a backlog in the transaction log, which matters unless only groups are selected.
func (r *reporter) logBehind(m lag.Miss) {
	r.omit(NotChecked{
		Kind: string(m.Kind), Subject: "collector txnlog", Count: 1, Detail: m.Detail, Harmless: r.Narrowed() && !r.showsProducers(),
		Sentence: "the txnlog collector is behind, so recent timeouts, aborts and fencing are unknown (" + m.Detail + ")",
	})
}

// subject names the resource of a collection error, quoted for a terminal.
func subject(m lag.Miss) string {
	if t := m.Resource.Type; t == lag.ResourceTopic || t == lag.ResourceGroup {
		return string(t) + " " + quote.Name(m.Resource.Name)
	}
	return quote.Printable(m.Subject)
}

// notListed returns the error for a selected topic or group that Kafka did not list.
func (r *reporter) notListed(kind, object string, filtered bool) NotChecked {
	sentence := fmt.Sprintf("%s %s is not listed: %s", kind, quote.Name(object), r.whyNotListed(kind, filtered))
	return NotChecked{Kind: "not_listed", Subject: kind + " " + object, Count: 1, Sentence: sentence}
}

// whyNotListed names the causes that are possible.
func (r *reporter) whyNotListed(kind string, filtered bool) string {
	cause := "it does not exist"
	if filtered {
		cause = fmt.Sprintf("%[1]ss.include or %[1]ss.exclude hides it, %[2]s", kind, cause)
	}
	if r.view.Coverage.Shard != "" {
		cause = "another shard has it, " + cause
	}
	if r.view.Coverage.Scoped {
		cause = "the exporter's scope hides it, " + cause
	}
	if kind == "group" && len(r.view.Outages.MissingBrokers()) > 0 {
		cause = "its coordinator is unavailable, " + cause
	}
	cause += ", or this principal may not describe it"
	if kind == "group" {
		cause += "; a group exists only after a join or a commit, and Spark keeps its offsets elsewhere"
	}
	return cause
}

// hasGroupError reports whether a collection error already explains a group's absence.
// Any group may belong to a coordinator whose address leads to another broker.
func (r *reporter) hasGroupError(group string) bool {
	return slices.ContainsFunc(r.view.Missed, func(m lag.Miss) bool {
		return m.Resource == lag.GroupResource(group) || m.Kind == lag.MissWrongBroker
	})
}

var noCommits = omission{"no_commits", "group %s has no committed offsets on visible topics"}

// groupsWithoutCommits reports the selected groups that have no visible committed
// offset. Such a group may fail on its first record, or Kafka may omit its offsets because the
// principal may not describe their topics.
func (r *reporter) groupsWithoutCommits() {
	for _, g := range r.selected.groups {
		commits := g.Type != lag.ShareGroup // a share group never has committed offsets
		if commits && len(g.Topics) == 0 && g.OffsetsRead() && !r.hasGroupError(g.Name) {
			r.omit(noCommits.of("group "+g.Name, quote.Name(g.Name)))
		}
	}
}
