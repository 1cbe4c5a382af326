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
	// Why is a sentence for reports. Ends continues "The delay ends" in the manual.
	Why, Ends string
}

// Reasons lists all reasons in the order of their declaration. It must not be modified.
var Reasons []*Reason

func declare(name string, end End, why, ends string) *Reason {
	r := &Reason{name, end, why, ends}
	Reasons = append(Reasons, r)
	return r
}

// The reasons.
var (
	Threshold = declare("threshold", Time,
		"It has not lasted for its threshold.",
		"at the alert's [threshold](../reference/alerts.md#all-alerts)")
	Configured = declare("configured", Setting,
		"It has not lasted for the configured time.",
		"at your threshold")
	Lowered = declare("lowered", Setting,
		"It has not lasted for the lowered threshold.",
		"at your threshold, whatever was learned")
	OnlyTransactions = declare("only_transactions", Setting,
		"alerts.only_transactions turns off the alerts on consumers.",
		"when you remove [that setting](../guides/recipes.md#page-only-for-stuck-transactions)")
	UsualWait = declare("usual_wait", Time,
		"The group commits rarely, by its history or by groups.commit_intervals.",
		"after 1.5 times the [usual wait](#what-the-exporter-learns), plus 5 minutes")
	Learning = declare("learning", Time,
		"The group's usual wait is not known yet, and it may be an hourly job.",
		"after 95 minutes, unless an earlier exporter knew the group or you declare it")
	UsualTransaction = declare("usual_transaction", Time,
		"The application's transactions usually take long.",
		"after 1.5 times the [usual duration](#long-transactions), or when the timeout is near")
	NotLate = declare("not_late", Time,
		"It is not known to be later than usual.",
		"when it has lasted longer than usual")
	Checking = declare("checking", Time,
		"The exporter is still checking whether its lag has more than aborted records.",
		"with the first committed record that the [search](#what-counts-as-a-stop) finds. A ticket comes after 15 minutes.")
	Doubt = declare("doubt", Time,
		"The evidence for a stop is weak.",
		"after 15 minutes, which is three times `alerts.group_stopped`. The alert is a ticket.")
	TimeLeft = declare("time_left", Time,
		"The group may only be pausing, and time to act remains.",
		"when the group would page as stopped, or sooner if retention would otherwise leave you no time to act")
	FewFailures = declare("few_failures", Time,
		"A restart of the producer can explain its failures so far.",
		"once [three aborts span 5 minutes](#short-timeouts) without a commit, or 10 minutes if they were not timeouts")
	BrokerRestart = declare("broker_restart", Time,
		"A broker may only be restarting.",
		"after 5 minutes, or `alerts.group_stopped` if that is shorter. Faults less than 5 minutes apart add up.")
	MayBeIdle = declare("may_be_idle", None,
		"The fault is older than this exporter, and its groups may be idle.",
		"when one of those groups has members during a proven fault, or commits on the topic. It does not apply if an earlier exporter saw a group wait.")
	Repair = declare("repair", Time,
		"A repair is delivering the records.",
		"after a minute")
	Outcome = declare("outcome", Time,
		"This or another exporter may still read the outcome of the hang.",
		"after at most a minute")
	PageImminent = declare("page_imminent", Time,
		"The page on the group's stop is about to fire.",
		"after at most 2 minutes")
	Settling = declare("settling", Time,
		"The alert that stood for it has just ended.",
		"after 5 minutes, in which the application can catch up")
	KafkaFault = declare("kafka_fault", OtherAlert,
		"Kafka cannot serve it, or has only just recovered.",
		"up to 3 minutes after [Kafka has recovered](#time-that-does-not-count)")
	MoreSpecific = declare("more_specific", OtherAlert,
		"A more specific alert on the same subject fires.",
		"when [that alert](../reference/alerts.md#one-problem-one-notification) ends")
	SameApplication = declare("same_application", OtherAlert,
		"The application's group and producer have both failed, and share one page.",
		"when that page ends. A transaction that hangs or is about to time out still has its own page.")
	KeepsTimingOut = declare("keeps_timing_out", OtherAlert,
		"A page already says that the producer's transactions time out.",
		"when `KafkaProducersNotCommitting` ends")
	SameTransaction = declare("same_transaction", OtherAlert,
		"Over 100 partitions alert, and another one has the alert on this transaction.",
		"when that alert ends")
	SameLoss = declare("same_loss", OtherAlert,
		"`KafkaGroupCommitsLost` has reported the offsets that the group skipped.",
		"when the group loses further records")
	PerhapsMarkers = declare("perhaps_markers", OtherAlert,
		"The deleted offsets may have been transaction markers, which is only a ticket.",
		"when there is [evidence of a record](#deleted-transaction-markers) among them")
	NeedNotRun = declare("need_not_run", None,
		"The exporter cannot tell whether the group should still read this topic.",
		"only with [evidence](#whether-a-group-should-run), or an entry in `groups.commit_intervals`")
	Dormant = declare("dormant", None,
		"The group has no members, and is not expected to run.",
		"when the group runs or is declared. It does not apply if an earlier exporter expected the group to run.")
)
