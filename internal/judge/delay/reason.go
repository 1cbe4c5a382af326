package delay

// End is what ends a delay.
type End int

// The ends.
const (
	// Time: the delay ends by itself if the problem lasts.
	Time End = iota
	// Setting: the operator has chosen the time.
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
	// Why is a sentence for reports. Ends continues "It ends" in the manual.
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
	UsualWait = declare("usual_wait", Time,
		"The group commits rarely, by its history or by groups.commit_intervals.",
		"5m after 1.5 [usual waits](../reference/learning.md#usual-waits)")
	Learning = declare("learning", Time,
		"The group's usual wait is not known yet, and it may be an hourly job.",
		"after 95m, or by what an earlier exporter learned. A ticket comes after 15m.")
	UsualTransaction = declare("usual_transaction", Time,
		"The application's transactions usually take long.",
		"after 1.5 usual or declared durations, or when the deadline is near")
	NotLate = declare("not_late", Time,
		"It is not known to be later than usual.",
		"with the usual wait or duration")
	Checking = declare("checking", Time,
		"The exporter is still checking whether its lag has more than aborted records.",
		"with the first committed record that the [search](../reference/learning.md#aborted-records) finds. A ticket comes after 15m.")
	Doubt = declare("doubt", Time,
		"The evidence for a stop is weak.",
		"after three times `alerts.group_stopped`")
	TimeLeft = declare("time_left", Time,
		"The group may only be pausing, and time to act remains.",
		"when its stop would page, or while there is [still time to act](forecasts.md)")
	FewFailures = declare("few_failures", Time,
		"A restart of the producer can explain its failures so far.",
		"with the failure that [makes a pattern](../reference/learning.md#repeated-timeouts)")
	BrokerRestart = declare("broker_restart", Time,
		"A broker may only be restarting.",
		"after 5m, or `alerts.group_stopped` if that is shorter. Faults less than 5m apart add up.")
	MayBeIdle = declare("may_be_idle", None,
		"The fault is older than this exporter, and its groups may be idle.",
		"when a group commits on the topic, or if an earlier exporter saw one wait")
	Repair = declare("repair", Time,
		"A repair is delivering the records.",
		"after 1m")
	Outcome = declare("outcome", Time,
		"This or another exporter may still read the outcome of the hang.",
		"after at most 1m")
	PageImminent = declare("page_imminent", Time,
		"The page on the group's stop is about to fire.",
		"after at most 2m")
	Settling = declare("settling", Time,
		"The alert that stood for it has just ended.",
		"after 5m, in which the application can catch up")
	KafkaFault = declare("kafka_fault", OtherAlert,
		"Kafka cannot serve it, or has only just recovered.",
		"with the page on the [Kafka fault](kafka-faults.md#time-that-does-not-count), and up to 3m later")
	MoreSpecific = declare("more_specific", OtherAlert,
		"A more specific alert on the same subject fires.",
		"with [that alert](../reference/alerts.md#the-life-of-an-alert)")
	SameApplication = declare("same_application", OtherAlert,
		"The application's group and producer have both failed, and share one page.",
		"with that page. A deadline or a hang still pages.")
	KeepsTimingOut = declare("keeps_timing_out", OtherAlert,
		"A page already says that the producer's transactions time out.",
		"with `KafkaProducersNotCommitting`")
	SameTransaction = declare("same_transaction", OtherAlert,
		"Over 100 partitions alert, and another one has the alert on this transaction.",
		"with that alert")
	NeedNotRun = declare("need_not_run", None,
		"Too little shows that the group should run.",
		"only with [evidence](../reference/learning.md#whether-a-group-should-run), or an entry in `groups.commit_intervals`")
	Dormant = declare("dormant", None,
		"The group has no members, and is not expected to run.",
		"likewise, or if an earlier exporter expected it")
)
