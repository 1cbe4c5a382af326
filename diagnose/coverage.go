package diagnose

import "fmt"

// coverage lists what was not examined although no request failed. Each check is in the file of its
// subject, and chooses among the omissions that are declared there.
func (r *reporter) coverage() {
	if r.view.Failure != "" {
		return
	}
	r.checkFilterMatches()
	r.checkScopeHasPartitions()
	r.checkScopeCoversSelection()
	r.checkCollectors()
	r.checkTopicFilter()
	r.checkTransactionLog()
	r.checkHistory()
	r.checkUpstream()
	r.checkIDsSeen()
	r.checkApplications()
	r.omit(r.notFound...)
}

// An omission words one reason why something was not examined. kind is a NotChecked.Kind, and sentence
// is a format.
type omission struct{ kind, sentence string }

// of returns the entry on a subject. The arguments complete the sentence.
func (o omission) of(subject string, a ...any) NotChecked {
	return NotChecked{Kind: o.kind, Subject: subject, Count: 1, Sentence: fmt.Sprintf(o.sentence, a...)}
}

// omit adds entries to the list of what was not examined.
func (r *reporter) omit(entries ...NotChecked) {
	r.report.NotRead = append(r.report.NotRead, entries...)
}
