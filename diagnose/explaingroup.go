package diagnose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// meaning adds a paragraph of explanation.
func (f *Group) meaning(format string, a ...any) {
	f.Meaning = append(f.Meaning, fmt.Sprintf(format, a...))
}

// remedy adds a step for the operator.
func (f *Group) remedy(format string, a ...any) {
	f.Remedy = append(f.Remedy, fmt.Sprintf(format, a...))
}

// lagOf formats a lag that may be unknown.
func lagOf(lag *lag.Count, noun string) string {
	if lag == nil {
		return "an unknown number of " + text.Plural(noun)
	}
	return text.Count(*lag, noun)
}

// explainGroup fills in an entry's headline, explanation and advice.
func (r *reporter) explainGroup(f *Group) {
	who, where := "group "+quote.Name(f.Group), f.names()
	if f.Kind == KindIdle {
		f.Headline = fmt.Sprintf("%s on %s is idle: it is the turn of %s", who, where, quote.Name(f.RelievedBy))
		return
	}
	if !f.Kind.healthy() {
		r.explainCause(f)
	}
	if f.Kind != KindShare && f.Partitions[0].Committed == nil {
		r.explainUncommitted(f, who, where)
		return
	}
	switch f.Kind {
	case KindAhead:
		most := greatest(f.Partitions, (*GroupPartition).ahead)
		f.Headline = fmt.Sprintf("%s on %s is ahead: it has committed up to %s above the end of the log", who, where, text.Count(most, "offset"))
		f.meaning("Its consumers will start over or skip records, depending on auto.offset.reset.")
		r.adviseAhead(f)
		f.Runbook = runbookOf(condition.Ahead)
	case KindLost:
		most := greatest(f.Partitions, (*GroupPartition).lost)
		f.Headline = fmt.Sprintf("%s on %s has lost up to %s: they were removed from the log before it committed them", who, where, text.Count(most, "offset"))
		f.meaning("Its committed offset stays below the log start offset. Its consumers will continue according to auto.offset.reset.")
		if f.cause != nil && f.cause.Deadline.Backdated > 0 {
			f.meaning("%s", f.cause.Hint)
		}
		f.remedy("%s", alert.StepAfterLoss(f.view, f.cause))
		r.offerEarliest(f)
		f.Runbook = runbookOf(condition.Lost)
	case KindBlocked:
		f.Headline = fmt.Sprintf("%s on %s is blocked: an open transaction makes %s unreadable", who, where, lagOf(f.HWMLag, "offset"))
		f.meaning("The group continues as soon as the last stable offset moves.")
		f.remedy("Find the transaction that holds the partition.")
		f.Runbook = blockedRunbook
	case KindStopped:
		r.explainStopped(f, who, where)
	case KindUndetermined:
		r.explainUndetermined(f, who, where)
	case KindSlow, KindConsuming:
		r.explainConsuming(f, who, where)
	case KindUnassigned:
		r.explainUnassigned(f, who, where)
	case KindInactive:
		r.explainInactive(f, who, where)
	case KindEndMarkers:
		r.explainEndMarkers(f, who, where)
	case KindShare:
		f.Headline = fmt.Sprintf("share %s on %s has %s that it has not acknowledged, according to its coordinator", who, where, lagOf(f.HWMLag, "offset"))
		if f.view.ReadUncommitted && !f.view.IsolationAssumed {
			f.meaning("It reads uncommitted records, which is the default of share.isolation.level. Open transactions do not block it.")
		}
	case KindCaughtUp:
		f.Headline = fmt.Sprintf("%s on %s has read everything", who, where)
	}
}

// maxPositions is how many stuck offsets a report gives in words. Its JSON has them all.
const maxPositions = 32

// alertOnWait returns the alert, in any state, that has the cause of an entry's wait. It returns nil if there is none.
func (r *reporter) alertOnWait(f *Group) *alert.Alert {
	return cmp.Or(r.alertOn(condition.Stopped, f.subject()), r.alertOn(condition.MayBeStopped, f.subject()))
}

// explainCause gives the cause that the alert has found. Any entry can stand for a stop, for example that of a
// group that has never committed. The others get only the evidence, because their wait may still be normal.
func (r *reporter) explainCause(f *Group) {
	switch a := r.alertOnWait(f); {
	case a == nil:
	case a.Finding != "" && (f.Kind == KindStopped || f.Kind == KindLost):
		f.meaning("%s", a.Cause())
		if c := r.judged.Find(a.Kind, a.Subject); c != nil && len(c.Stuck) > 0 {
			f.meaning("%s", condition.Positions(c.Stuck, maxPositions))
		}
	case a.Evidence != "":
		f.meaning("%s", a.Evidence)
	}
}

func (r *reporter) explainInactive(f *Group, who, where string) {
	f.Headline = fmt.Sprintf("%s on %s is inactive: no members and no commit for at least %s", who, where, text.Span(f.view.QuietFor))
	behind := f.readable()
	beforeTransaction := slices.ContainsFunc(f.Partitions, func(p GroupPartition) bool { return r.partition(f.Topic, p.Partition).Below })
	if behind != nil && *behind == 0 && !beforeTransaction {
		f.Headline += " (it has read everything)"
		r.explainAborted(f)
		return
	}
	f.Headline += " (" + lagOf(behind, "offset") + " behind)"
	f.meaning("The group may be abandoned, its application may be down, or it may commit rarely. Flink commits without members, once per checkpoint.")
	f.remedy("If it should run, check the application. If it commits rarely, set groups.commit_intervals.")
}

// adviseAhead offers the resets that suit the causes that are still possible. The reset that skips
// records comes last.
func (r *reporter) adviseAhead(f *Group) {
	const repeats = "The group then processes again whatever it has already read there."
	reset := r.resetOfEntry(f)
	if f.cause != nil && f.cause.Hint != "" {
		f.meaning("%s", f.cause.Hint)
		if len(f.Partitions) < len(f.topic.Partitions) {
			f.meaning("The command names only the partitions that are ahead. Add any other whose committed offset dates from the old topic, or the group skips its first records.")
		}
		f.remedy("Stop the members, and reset these partitions to the start of the new topic. %s%s Replace --dry-run with --execute:", repeats, r.whoseFile())
		f.Commands = []string{reset + " --to-earliest --dry-run"}
		return
	}
	f.meaning("Possible causes are an unclean leader election, a re-created topic, and offsets copied from another cluster.")
	f.remedy("Find the cause first. For copied offsets, accept some duplicates, and reset these partitions with --to-datetime to a time before the copy.")
	f.remedy("After a re-creation, the first command reads these partitions from their start. %s After an unclean election, the second one continues at the end: "+
		"it skips every record that the group has not read.%s Stop the members, and replace --dry-run with --execute:", repeats, r.whoseFile())
	f.Commands = []string{reset + " --to-earliest --dry-run", reset + " --to-latest --dry-run"}
}

// resetOfEntry returns the start of a command that resets an entry's partitions.
func (r *reporter) resetOfEntry(f *Group) string {
	numbers := make([]int32, len(f.Partitions))
	for i, p := range f.Partitions {
		numbers[i] = p.Partition
	}
	return r.resetOf(f.Group, f.Topic, numbers...)
}

// offerEarliest adds the command for a step that resets an entry's partitions to their oldest records.
func (r *reporter) offerEarliest(f *Group) {
	f.remedy("This command names the affected partitions. On any other, the group would process its records again.%s Replace --dry-run with --execute:", r.whoseFile())
	f.Commands = []string{r.resetOfEntry(f) + " --to-earliest --dry-run"}
}

// topicOption names a topic, or a partition as TOPIC:NUMBER, to the tool for a type of group.
func topicOption(kind lag.GroupType, topic string) string {
	if kind == lag.StreamsGroup {
		return quote.Option("--input-topic", topic)
	}
	return quote.Option("--topic", topic)
}

// scriptFor returns Kafka's tool for a type of group. Each tool rejects the other types.
func scriptFor(kind lag.GroupType) string {
	switch kind {
	case lag.ShareGroup:
		return "kafka-share-groups.sh"
	case lag.StreamsGroup:
		return "kafka-streams-groups.sh"
	}
	return "kafka-consumer-groups.sh"
}

// waited is the longest time that the group has had something to read without committing. It is a lower
// bound, because the wait can have begun before the first sweep.
func (f *Group) waited() time.Duration {
	return longest(f.Partitions, func(p *GroupPartition) float64 { return p.UnmovedSeconds })
}

// idleFor is waited without the time in which the member worked off a backlog on another partition.
func (f *Group) idleFor() time.Duration {
	return longest(f.Partitions, func(p *GroupPartition) float64 { return p.idleFor.Seconds() })
}

func (r *reporter) explainStopped(f *Group, who, where string) {
	behind, _ := f.unread()
	f.Headline = fmt.Sprintf("%s on %s is stopped: %s to read and no commit for at least %s", who, where, lagOf(behind, "offset"), text.Span(f.waited()))
	r.explainOwners(f)
	f.Runbook = stoppedRunbook
	timing := r.describeLimit(f)
	if page := r.alertOn(condition.Stopped, f.subject()); page != nil && r.Unending && !page.MayBeFiring() { // nothing fires for a single diagnosis
		timing += " The page is " + newAlert(page).When() + "."
	}
	f.meaning("%s", timing)
	switch {
	case r.describeCommitInside(f) > 0:
		f.remedy("%s", r.stepForStop(r.alertOnWait(f)))
		f.remedy("%s", r.stepForPending(f))
		return
	case r.mayBeBlocked(f):
		f.meaning("A transaction may block these records. A missing ACL hides the group's isolation level.")
		f.remedy("Check its share.isolation.level first. With read_committed, run diagnose with --topic instead of --group to find the transaction.")
	default:
		f.meaning("No transaction blocks these records.")
		r.explainUnreadOffsets(f)
	}
	f.remedy("%s", r.stepForStop(r.alertOnWait(f)))
	if f.Members != nil && *f.Members == 0 {
		f.remedy("If it stops by design, or is a copy of offsets that MirrorMaker keeps%s", advice.MakeEphemeral(f.view.Application))
	}
}

// mayCommitRarely precedes the step for a stopped group whose usual wait is unknown.
const mayCommitRarely = "The group's usual wait is not known yet, and a healthy sink that commits rarely looks the same. " +
	"If it commits only every few minutes, add it to groups.commit_intervals, and leave it running. Otherwise:"

// stepForStop returns the step of an alert on a stop, which may be nil, with what only a report must add. A report shows the
// stop long before the alert is due, and a single diagnosis reads outcomes after its alerts are written.
func (r *reporter) stepForStop(a *alert.Alert) string {
	if a == nil {
		return condition.CheckApplication
	}
	step := a.WholeStep()
	transaction := r.endangeredBy(a)
	if transaction != "" && !r.Unending {
		step = advice.BeforeRestart(transaction) + " " + condition.CheckApplication
	}
	if r.stillLearning(a) && transaction == "" {
		step = mayCommitRarely + " " + step
	}
	return step
}

// endangeredBy names a transaction that has lost a marker, and that a restart of an alert's group may end. It
// returns "" if there is none. The alert of a single diagnosis knows only the transactions that block a partition.
func (r *reporter) endangeredBy(a *alert.Alert) string {
	if transaction := r.lostMarkers[a.RelatedID]; transaction != "" {
		return transaction
	}
	for _, id := range slices.Sorted(maps.Keys(r.lostMarkers)) {
		if r.view.Likeness(a.Group, id, "") != identity.Unrelated { // the key can be an application
			return r.lostMarkers[id]
		}
	}
	return ""
}

// stillLearning reports whether an alert on a stop waits, because the group's usual wait is unknown.
func (r *reporter) stillLearning(a *alert.Alert) bool {
	c := r.judged.Find(a.Kind, a.Subject)
	return a.State != alert.Due && c != nil && c.Delays.Has(delay.Learning)
}

// explainUnassigned describes a topic that none of the group's members reads. Kafka does not show why,
// so no command deletes the offsets.
func (r *reporter) explainUnassigned(f *Group, who, where string) {
	f.Headline = fmt.Sprintf("%s has no member on %s: its committed offsets there are %s behind", who, where, lagOf(f.readable(), "offset"))
	f.Runbook = runbookOf(condition.MayBeStopped)
	if a := r.alertOnWait(f); a != nil && a.Finding != "" {
		f.meaning("%s", a.Finding)
		f.remedy("%s", a.WholeStep())
		return
	}
	f.meaning("No member of the group is assigned this topic. Its listener may have died, or a deployment may have changed the subscription.")
	if f.topic.Readership == lag.ReadershipUnwitnessed && len(f.view.MemberList) > 0 {
		f.meaning("If its consumer assigns partitions itself, Kafka refuses its commits, because %s has joined the group.", condition.NameMembers(f.view.MemberList))
	}
	switch {
	case f.topic.UsualPause > r.StillAfter:
		f.meaning("Its listener seems to run on a schedule, and usually pauses for %s.", text.Span(f.topic.UsualPause))
	case f.waited() >= r.StillAfter:
		f.meaning("Records have waited for at least %s. %s", text.Span(f.waited()), r.describeLimit(f))
	}
	if most := greatest(f.Partitions, (*GroupPartition).lost); most > 1 { // one may be a marker
		f.meaning("Kafka has already deleted up to %s per partition that the group had not committed.", text.Count(most, "offset"))
	}
	f.remedy("Check whether the application should still read %s. If so, look in its log for a listener that has stopped. If not, see the runbook.", quote.Name(f.Topic))
}

// lateAfter returns how long an entry's records may wait for a commit.
func (r *reporter) lateAfter(f *Group) time.Duration {
	return max(r.StillAfter, f.topic.Expectation.LateAfter)
}

// describeLimit says when an entry's commit is late, and where that time comes from.
func (r *reporter) describeLimit(f *Group) string {
	late := "A commit is late after " + text.Span(r.lateAfter(f))
	switch e := f.topic.Expectation; {
	case e.LateAfter <= r.StillAfter:
		return late + ", by groups.still_after."
	case e.Basis == lag.BasisConfigured:
		return late + ", by its declared commit interval."
	case e.Usual > 0:
		return late + ", because the group's usual wait is " + text.Span(e.Usual) + "."
	}
	return late + "."
}

// explainUnreadOffsets says so if the sweep could not see whether a transaction holds the group's offsets.
func (r *reporter) explainUnreadOffsets(f *Group) {
	if log := r.partition(offsetsTopic, r.offsetsPartitionOf(f.Group)); log == nil || !log.LastStable.IsKnown() {
		f.meaning("Its partition of %s was not read. If it commits its offsets in transactions, it may be waiting for one that is stuck there.", offsetsTopic)
	}
}

// explainUncommitted describes partitions without a committed offset.
func (r *reporter) explainUncommitted(f *Group, who, where string) {
	r.explainOwners(f)
	f.Runbook = stoppedRunbook
	switch {
	case f.Kind == KindStopped && f.Partitions[0].Owner == nil:
		f.Headline = fmt.Sprintf("%s on %s is stopped: new records have waited at least %s, and no member is assigned there", who, where, text.Span(f.waited()))
		f.remedy("%s", r.stepForStop(r.alertOnWait(f)))
		r.offerEarliest(f)
	case f.Kind == KindStopped:
		f.Headline = fmt.Sprintf("%s on %s is stopped: new records have waited at least %s for its first commit", who, where, text.Span(f.waited()))
		f.remedy("%s", r.stepForStop(r.alertOnWait(f)))
		r.offerEarliest(f)
	case f.waited() > 0:
		f.Headline = fmt.Sprintf("%s on %s may be stopped: new offsets have waited at least %s for its first commit", who, where, text.Span(f.waited()))
		f.meaning("%s", r.describeLimit(f))
		f.remedy("Check the member's log. If the group stores its offsets outside Kafka%s", advice.MakeEphemeral(f.view.Application))
	default:
		f.Headline = fmt.Sprintf("%s has no committed offset on %s, so its lag there is unknown", who, where)
		f.meaning("No new record was seen. With auto.offset.reset=latest the group skips older records, and this is normal.")
		f.meaning("If it should have read them, its member may be stuck on the first one.")
	}
}

// explainOwners names the assigned members.
func (r *reporter) explainOwners(f *Group) {
	var owners []string
	for _, p := range f.Partitions {
		if p.Owner == nil {
			continue
		}
		text := fmt.Sprintf("%s at %s", quote.Name(p.Owner.ClientID), quote.Name(p.Owner.Host))
		if p.Owner.InstanceID != "" { // Kafka keeps a static member's first address
			text = fmt.Sprintf("%s (instance %s)", quote.Name(p.Owner.ClientID), quote.Name(p.Owner.InstanceID))
		}
		owners = slicesx.AppendNew(owners, text)
	}
	switch {
	case len(owners) > 0:
		f.meaning("Assigned to %s.", enumerate(owners))
	case f.Members != nil && *f.Members == 0:
		f.meaning("The group has no members.")
	}
}

// explainUndetermined explains why a group's state is not known yet.
func (r *reporter) explainUndetermined(f *Group, who, where string) {
	if f.beyond {
		f.Headline = fmt.Sprintf("%s on %s may be ahead: its committed offset is above the high watermark", who, where)
		f.meaning("A leader change can cause this for one sweep.")
		f.remedy("%s", r.watchLonger())
		return
	}
	if f.overtaken {
		most := greatest(f.Partitions, (*GroupPartition).lost)
		f.Headline = fmt.Sprintf("%s on %s may have lost up to %s: its committed offset is below the log start offset", who, where, text.Count(most, "offset"))
		f.meaning("Its consumers may have fetched these records before they were deleted. The next commit will show that.")
		f.remedy("%s", r.watchLonger())
		return
	}
	behind, _ := f.unread()
	f.Headline = fmt.Sprintf("%s on %s may be stopped: %s behind and no commit for at least %s", who, where, lagOf(behind, "offset"), text.Span(f.waited()))
	r.explainOwners(f)
	f.Runbook = stoppedRunbook
	if pending := r.describeCommitInside(f); pending > 0 {
		f.remedy("%s Check the members only if the group is still stuck afterwards.", r.stepForPending(f))
		if pending == len(f.Partitions) {
			return
		}
	}
	if slices.ContainsFunc(f.topic.Partitions, func(row lag.GroupPartitionView) bool { return row.Checking && !row.RecordSeen }) {
		f.meaning("%s", delay.Checking.Why)
		f.remedy("%s", r.watchLonger())
		r.explainAborted(f)
		return
	}
	if until := r.excusedUntil(f.Group, f.Topic); until > 0 {
		r.explainUnmeasured(f, until)
		return
	}
	f.meaning("%s", r.describeLimit(f))
	if f.waited() < r.lateAfter(f) {
		f.remedy("%s", r.watchLonger())
		return
	}
	f.meaning("The records could not be fetched, so the lag may consist only of transaction markers.")
	switch {
	case r.unreadable[f.Topic]:
		f.remedy("Grant the Read ACL on the topic and run again.")
	case len(r.view.Missed) > 0:
		f.remedy("Fix the errors listed below and run again.")
	default:
		f.remedy("Check that groups.readable_lag is enabled, that the topic is not in topics.without_read, and that Fetch requests succeed (--log.level=debug).")
	}
}

// explainUnmeasured says what it takes to judge a group whose usual wait was never measured.
func (r *reporter) explainUnmeasured(f *Group, until time.Duration) {
	f.meaning("Its usual wait is not known, and a healthy job that commits rarely looks the same. It counts as stopped once a record has waited for %s.", text.Span(until))
	watch := r.watchLonger()
	if !r.Unending {
		// The added minute is for the first sweeps.
		watch = fmt.Sprintf("Run again with --wait=%.0fm, which ends early if the group commits.", until.Minutes()+1)
	}
	f.remedy("If you know how often it commits, add it to groups.commit_intervals. Otherwise: %s", watch)
}

// watchLonger returns the advice for a state that more sweeps will settle.
func (r *reporter) watchLonger() string {
	if r.Unending {
		return "Ask the exporter again in a few minutes."
	}
	return "Run again with a longer --wait."
}
