package catchup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// mostNames limits each list of partitions, topics or errors in a sentence.
const mostNames = 3

// A summary turns the findings on one group into its part of a report.
type summary struct {
	watch  *Watch
	view   *lag.View
	name   string
	group  *lag.GroupView // nil if the view lacks the group
	topics []string
	// timeToGo is 0 if unknown.
	timeToGo time.Duration
}

// describe returns the part of the result that no finding affects.
func (s summary) describe() Group {
	g := Group{Group: s.name, Topics: append([]string{}, s.topics...)}
	if s.group != nil {
		g.Members = s.group.Members.Pointer()
	}
	return g
}

func (s summary) hasNoMembers() bool { return s.group != nil && s.group.Members == lag.KnownInt(0) }

// caughtUp returns the result without findings.
func (s summary) caughtUp(after time.Duration) Group {
	g := s.describe()
	g.Status, g.CaughtUpAfterSeconds = CaughtUp, new(after.Seconds())
	g.Summary = quote.Name(s.name) + " has caught up after " + text.Span(after)
	if s.hasNoMembers() {
		g.Summary += ", but has no members"
	}
	return g
}

// of returns the result with at least one finding.
func (s summary) of(found []finding) Group {
	g := s.describe()
	byCause := make(map[cause][]finding)
	for _, f := range found {
		if f.partition != nil {
			g.Partitions = append(g.Partitions, f.report())
		}
		byCause[f.cause] = append(byCause[f.cause], f)
	}
	causes := slices.Sorted(maps.Keys(byCause))
	for _, c := range causes {
		g.Reasons = append(g.Reasons, s.reason(c, byCause[c]))
	}
	if s.hasNoMembers() && byCause[fewMembers] == nil {
		g.Reasons = append(g.Reasons, "It has no members.")
	}
	g.cause = causes[0]
	g.Status, g.Summary = g.cause.status(), s.progress(found, g.cause, g.Reasons[0])
	return g
}

// progress returns the line for a wait that goes on. It calls no group stopped, because the group's first
// commit may be a moment away.
func (s summary) progress(found []finding, first cause, reason string) string {
	name := quote.Name(s.name)
	line := name + " is " + text.Count(behind(found), "offset") + " behind"
	switch first {
	case slow, lagging:
		if s.timeToGo > 0 {
			line += "; about " + text.Span(s.timeToGo) + " to go"
		}
		return line
	case stopped, uncommitted:
		return line + s.quiet()
	case unverified:
		if !s.fetchDenied(found) {
			return line + s.quiet()
		}
	}
	return withReason(name, reason)
}

func withReason(subject, reason string) string {
	return subject + ": " + strings.ToLower(reason[:1]) + reason[1:]
}

func (u Undecided) progress() string {
	return withReason("application "+quote.Name(u.Application), u.Reason)
}

// verdict returns the first line on an application that is undecided when the wait ends.
func (u Undecided) verdict(waitedSeconds float64) string {
	return "cannot tell after " + spanOf(waitedSeconds) + " which groups of application " + quote.Name(u.Application) + " have to catch up"
}

func spanOf(seconds float64) string { return text.Span(time.Duration(seconds * float64(time.Second))) }

// quiet ends a line of progress with the time since the last commit.
func (s summary) quiet() string {
	if s.group.QuietFor < time.Second {
		return ""
	}
	return "; no commit for " + text.Span(s.group.QuietFor)
}

// reason returns the sentences on the findings of one cause.
func (s summary) reason(c cause, found []finding) string {
	where, offsets := places(found), text.Count(behind(found), "offset")
	switch c {
	case deleted:
		return "Records that it had not committed were deleted from " + where + "."
	case abandoned:
		return "Kafka has removed the group during the wait, and it is " + offsets + " behind on " + where + ". " + whyRemoved
	case unassigned:
		return "No member is assigned " + where + ", where it is " + offsets + " behind. If it no longer reads there, name its topics with --topic."
	case stopped:
		return "It is " + offsets + " behind on " + where + ", and " + s.sinceCommit(found) + "." + s.hintOnStop(found)
	case uncommitted:
		return "It has no committed offset on " + where + ", and records are there. With auto.offset.reset=latest, it never reads them."
	case fewMembers:
		return "It has " + s.members() + ", and --min-members is " + strconv.Itoa(s.watch.goal.MinMembers) + "."
	case blocked:
		return s.blockers(found)
	case slow:
		return "It is " + offsets + " behind on " + where + "."
	case lagging:
		return "It has committed the records from before the start, but is more than " + text.Duration(s.watch.goal.MaxLag) + " behind on " + where +
			". If it commits less often than that, increase --max-lag."
	case groupMissing:
		return "The group does not exist, or the Describe ACL on it is missing."
	case groupRemoved:
		return "Kafka has removed the group during the wait. " + whyRemoved
	case groupUnread:
		return "Its committed offsets could not be read." + s.errors()
	case noTopics:
		return "It has neither a committed offset nor an assignment, or the Describe ACL on its topics is missing."
	case topicMissing:
		return "Its topic " + where + " could not be read. It may have been deleted, or the Describe ACL on it may be missing." + s.errors()
	case recreated:
		return "Its topic " + where + " was deleted and created again during the wait, so any unread records are lost."
	case truncated:
		return "Offsets that it was not seen to commit were removed from the end of " + where + " during the wait, as by an unclean leader election. Any records there are lost."
	case gap:
		return "Offsets that it had not committed were deleted from " + where + ". They may have been records, or only transaction markers and aborted records. " +
			"If you accept that, stop its consumers and reset it there with --reset-offsets --to-earliest."
	case partitionUnread:
		return "The offsets of " + where + " could not be read." + s.errors()
	case ahead:
		return "Its committed offset on " + where + " was above the high watermark, as after the topic was re-created or truncated."
	case notStarted:
		return "It has no committed offset on " + where + ", where it may be " + offsets + " behind. If it no longer reads there, name its topics with --topic."
	case unverified:
		return "It is " + offsets + " behind on " + where + ", which may be only transaction markers and aborted records." + s.whyUnverified(found)
	case unreplicated:
		return "The last records of " + where + " are not replicated yet, so no consumer can read them."
	case unconfirmed:
		return "It has only just acknowledged everything on " + where + ", so what it wrote may not show yet."
	case membersUnread:
		return "Its members could not be read." + s.errors()
	case topicsHidden:
		return "Its topics are not known: it has no assignment, and the Describe ACL does not cover all topics. " +
			"Name all its topics with --topic (seen: " + names(s.topics) + ")."
	default: // topicsUncertain
		return "Its topics are not known: it is rebalancing, or a request has failed. With --topic, it needs no assignment." + s.errors()
	}
}

const whyRemoved = "That happens to a group without members if it has no offsets, or if it is deleted."

func (s summary) members() string {
	if s.hasNoMembers() {
		return "no members"
	}
	return text.Count(s.group.Members.OrZero(), "member")
}

// sinceCommit says for how long some stopped partitions have had no commit.
func (s summary) sinceCommit(found []finding) string {
	unchanged := slices.MinFunc(found, func(a, b finding) int { return cmp.Compare(a.row.UnchangedFor, b.row.UnchangedFor) }).row.UnchangedFor
	return "has not committed there for " + text.Span(unchanged)
}

// hintOnStop names what else can look like a stop.
func (s summary) hintOnStop(found []finding) string {
	notAtLastRecord := func(f finding) bool { return f.row.Readable != lag.KnownInt[lag.Count](1) || f.row.Empty > 0 }
	switch {
	case s.group.Empty() && s.group.ProtocolType != "":
		return "" // its members have left, which the result says anyway
	case !s.group.CommitsLastRecord && !slices.ContainsFunc(found, notAtLastRecord):
		return " If it commits the offset of its last record instead of the next one, add it to groups.commits_last_record."
	case !s.group.Rhythm.Declared:
		return " If it commits less often than that, increase --timeout."
	}
	return ""
}

// blockers names the transactions that block some partitions.
func (s summary) blockers(found []finding) string {
	var order []string
	partitions := make(map[string][]finding)
	for _, f := range found {
		name := transaction(f.partition.Blocker)
		if partitions[name] == nil {
			order = append(order, name)
		}
		partitions[name] = append(partitions[name], f)
	}
	var parts []string
	for _, name := range order {
		parts = append(parts, name+" on "+places(partitions[name]))
	}
	sentence := "It waits for " + enumerate(parts) + "."
	if slices.ContainsFunc(found, func(f finding) bool { return f.partition.Blocker != nil && f.partition.Blocker.Verdict.NeedsRepair() }) {
		sentence += " No timeout ends a transaction that has lost its marker; run lso-exporter diagnose."
	}
	return sentence
}

// transaction names a blocker, which may be nil.
func transaction(b *lag.Blocker) string {
	kind := "open"
	if b != nil && b.Verdict.NeedsRepair() {
		kind = "hanging"
	}
	if b == nil || b.TransactionalID == "" {
		return "an unidentified " + kind + " transaction"
	}
	return "the " + kind + " transaction " + quote.Name(b.TransactionalID)
}

func (s summary) fetchDenied(found []finding) bool {
	return slices.ContainsFunc(found, func(f finding) bool { return s.watch.unfetchable[f.topic] })
}

// whyUnverified says how to find out what a lag holds.
func (s summary) whyUnverified(found []finding) string {
	if s.fetchDenied(found) {
		return " Checking that needs the Read ACL on the topic."
	}
	if s.group.Type == lag.ShareGroup { // Kafka does not say which offsets its lag consists of
		return " Let a member of the share group read there."
	}
	return " No Fetch has checked that, which needs groups.readable_lag." + s.errors()
}

// errors returns a sentence with the view's collection errors, or "".
func (s summary) errors() string {
	view := s.view
	if view.Failure != "" {
		return " Error: " + quote.Printable(view.FailureLine())
	}
	var missed []string
	for i := range view.Missed {
		missed = append(missed, quote.Printable(view.Missed[i].String()))
	}
	if len(missed) == 0 {
		return ""
	}
	return " Error: " + enumerate(missed)
}

// verdict returns the first line on a group that has not caught up when the wait ends.
func (g *Group) verdict(waitedSeconds float64) string {
	name, waited := quote.Name(g.Group), spanOf(waitedSeconds)
	if g.Status == Unknown {
		return "cannot tell after " + waited + " whether " + name + " has caught up"
	}
	why := map[Status]string{Stopped: "has stopped", Blocked: "is blocked by a transaction", Slow: "is slow"}[g.Status]
	if g.cause == fewMembers {
		why = "has too few members"
	}
	return name + " has not caught up after " + waited + ": it " + why
}

// unreadTopics returns the line on Report.UnreadTopics, if there are any.
func (r *Report) unreadTopics() []string {
	if len(r.UnreadTopics) == 0 {
		return nil
	}
	line := "no named group was seen to read " + names(r.UnreadTopics) + "; check the name and the Describe ACL"
	if len(r.readTopics) > 0 {
		line += " (seen: " + names(r.readTopics) + ")"
	}
	return []string{line}
}

func behind(found []finding) (offsets lag.Count) {
	for _, f := range found {
		offsets += f.behind
	}
	return offsets
}

// places lists the partitions or topics of some findings.
func places(found []finding) string {
	var list []string
	for _, f := range found {
		place := f.topic
		if f.partition != nil {
			place = fmt.Sprintf("%s-%d", f.topic, f.partition.Number)
		}
		list = append(list, place)
	}
	return names(list)
}

func names(list []string) string {
	quoted := make([]string, len(list))
	for i, name := range list {
		quoted[i] = quote.Name(name)
	}
	return enumerate(quoted)
}

func enumerate(items []string) string {
	return text.Enumerate(items, mostNames, text.Number(len(items)-mostNames)+" more")
}
