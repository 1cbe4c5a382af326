package cadence

import "time"

// A transaction is at risk once it has used riskShare of its timeout and has lasted
// riskSlack longer than usual. From lastShare on, its usual duration no longer matters.
const (
	riskShare = 0.6
	riskSlack = 90 * time.Second
	lastShare = 0.9
)

// TimeToAct is the least time from a deadline page's condition to the deadline. Sweep,
// scrape, rule evaluation and Alertmanager's group_wait can take over two minutes of it.
const TimeToAct = 3 * time.Minute

// AtRisk returns the age from which a transaction is at risk of timing out. usual is 0 if
// unknown. inTime reports whether that age leaves TimeToAct. It is false if so early an age
// would be normal: below half the timeout, or close to the usual duration.
// So it needs a timeout of at least 6 minutes, which is also 3 minutes 30 seconds longer than usual.
func AtRisk(timeout, usual time.Duration) (age time.Duration, inTime bool) {
	share := func(s float64) time.Duration { return time.Duration(s * float64(timeout)) }
	age = share(riskShare)
	if usual > 0 {
		age = min(max(age, usual+riskSlack), share(lastShare))
	}
	if early := min(age, timeout-TimeToAct); early >= max(timeout/2, usual+riskSlack/3) {
		return early, true
	}
	return age, false
}

// Allowance returns the age up to which a transaction is normal for its application: neither
// late nor at risk of timing out. usual and timeout are 0 if unknown.
func Allowance(usual, timeout time.Duration) time.Duration {
	late := LateAfter(0, usual)
	if timeout == 0 {
		return late
	}
	risk, _ := AtRisk(timeout, usual)
	return min(late, risk)
}
