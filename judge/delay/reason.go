package delay

// End is what ends a delay.
type End int

// The ends.
const (
	// Time: the delay ends by itself if the problem lasts.
	Time End = iota
	// Setting: the operator has chosen the time, or has turned the alert off.
	Setting
	// OtherAlert: another alert stands for the delayed alert, and the delay ends with it.
	OtherAlert
	// None is only for a group that need not run. Any other endless delay would hide a problem.
	None
)

// Reason is why an alert is not due yet.
type Reason struct {
	// Name is the value of the JSON field "delay".
	Name string
	End  End
	// Why is a sentence for reports.
	Why string
}

// Reasons lists all reasons in the order of their declaration. It must not be modified.
var Reasons []*Reason

func declare(name string, end End, why string) *Reason {
	r := &Reason{name, end, why}
	Reasons = append(Reasons, r)
	return r
}

// The reasons.
var (
	// Threshold ends at the alert's threshold.
	Threshold = declare("threshold", Time, "It has not lasted for its threshold.")

	// Configured ends at the operator's threshold.
	Configured = declare("configured", Setting, "It has not lasted for the configured time.")

	// Lowered ends at the operator's threshold, whatever was learned.
	Lowered = declare("lowered", Setting, "It has not lasted for the lowered threshold.")

	// PageAfter ends at the page_after of the application's entry.
	PageAfter = declare("page_after", Setting, "It has not lasted for the page_after of its application.")

	// OnlyTransactions ends when that setting is removed.
	OnlyTransactions = declare("only_transactions", Setting, "alerts.only_transactions turns off the alerts on consumers.")

	// UsualWait ends after 1.5 times the usual wait, plus 5 minutes.
	UsualWait = declare("usual_wait", Time, "The group commits rarely, by its history or by its declaration.")

	// Learning ends after 95 minutes, unless an earlier exporter knew the group or it is declared.
	Learning = declare("learning", Time, "The group's usual wait is not known yet, and it may be an hourly job.")

	// UsualTransaction ends after 1.5 times the usual duration, or when the timeout is near.
	UsualTransaction = declare("usual_transaction", Time, "The application's transactions usually take long.")

	// NotLate ends when it has lasted longer than usual.
	NotLate = declare("not_late", Time, "It is not known to be later than usual.")

	// Checking ends with the first committed record that the search finds. A ticket comes after 15
	// minutes.
	Checking = declare("checking", Time, "The exporter is still checking whether its lag has more than aborted records.")

	// Doubt ends after 15 minutes, which is three times alerts.group_stopped. The alert is a ticket.
	Doubt = declare("doubt", Time, "The evidence for a stop is weak.")

	// TimeLeft ends when the group would page as stopped, or sooner if retention would otherwise leave no
	// time to act.
	TimeLeft = declare("time_left", Time, "The group may only be pausing, and time to act remains.")

	// FewFailures ends once three aborts span 5 minutes without a commit, or 10 minutes if they were not
	// timeouts.
	FewFailures = declare("few_failures", Time, "A restart of the producer can explain its failures so far.")

	// ReadsAgain ends 150 seconds after the timeout. A commit of the application in that time prevents the ticket.
	ReadsAgain = declare("reads_again", Time, "The application reads its input again, and may be about to commit.")

	// BrokerRestart ends after 5 minutes, or alerts.group_stopped if that is shorter. Faults less than 5
	// minutes apart add up.
	BrokerRestart = declare("broker_restart", Time, "A broker may only be restarting.")

	// MayBeIdle ends when one of those groups has members during a proven fault, or commits on the topic.
	// It does not apply if an earlier exporter saw a group wait.
	MayBeIdle = declare("may_be_idle", None, "The fault is older than this exporter, and its groups may be idle.")

	// Repair ends after a minute.
	Repair = declare("repair", Time, "A repair is delivering the records.")

	// Outcome ends after at most a minute.
	Outcome = declare("outcome", Time, "This or another exporter may still read the outcome of the hang.")

	// PageImminent ends after at most 2 minutes.
	PageImminent = declare("page_imminent", Time, "The page on the group's stop is about to fire.")

	// Settling ends after 5 minutes, in which the application can catch up.
	Settling = declare("settling", Time, "The alert that stood for it has just ended.")

	// KafkaFault ends up to 3 minutes after Kafka has recovered.
	KafkaFault = declare("kafka_fault", OtherAlert, "Kafka cannot serve it, or has only just recovered.")

	// MoreSpecific ends when that alert ends.
	MoreSpecific = declare("more_specific", OtherAlert, "A more specific alert on the same subject fires.")

	// SameApplication ends when that page ends. A transaction that hangs or is about to time out still has
	// its own page.
	SameApplication = declare("same_application", OtherAlert, "The application's group and producer have both failed, and share one page.")

	// KeepsTimingOut ends when KafkaProducersNotCommitting ends.
	KeepsTimingOut = declare("keeps_timing_out", OtherAlert, "A page already says that the producer's transactions time out.")

	// SameTransaction ends when that alert ends.
	SameTransaction = declare("same_transaction", OtherAlert, "Over 100 partitions alert, and another one has the alert on this transaction.")

	// SameLoss ends when the group loses further records.
	SameLoss = declare("same_loss", OtherAlert, "`KafkaGroupCommitsLost` has reported the offsets that the group skipped.")

	// PerhapsMarkers ends when there is evidence of a record among them.
	PerhapsMarkers = declare("perhaps_markers", OtherAlert, "The deleted offsets may have been transaction markers, which is only a ticket.")

	// NeedNotRun ends only with evidence, or an entry in groups.commit_intervals.
	NeedNotRun = declare("need_not_run", None, "The exporter cannot tell whether the group should still read this topic.")

	// Dormant ends when the group runs or is declared. It does not apply if an earlier exporter expected
	// the group to run.
	Dormant = declare("dormant", None, "The group has no members, and is not expected to run.")
)
