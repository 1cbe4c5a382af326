package records

import "time"

// The bytes that a tail requests from a broker that has throttled it. Kafka does not tell the quota, and other
// clients may share it. So each throttled response halves the allowance, and the allowance then grows slowly.
// Two sweeps fall into one of Kafka's windows, so a tail with a backlog takes about a quarter of the quota.
const (
	// firstAllowance follows the first throttled response. It is 50 kB/s at the default interval.
	firstAllowance = 512 << 10
	// leastAllowance still reads some transactions in each sweep.
	leastAllowance = 16 << 10
	// allowanceGrowth is the fraction, 1/n, that a sweep adds if it has used its allowance.
	allowanceGrowth = 16
	// quotaWindow is the time over which Kafka measures a rate, by default. The tail pauses for that long.
	quotaWindow = 11 * time.Second
	// quotaMemory is how long an allowance lasts without a throttled response. The quota may have been raised.
	quotaMemory = 10 * time.Minute
)

// A quota is what a tail knows of its fetch quota on one broker. The zero value limits nothing.
type quota struct {
	allowance int32     // in bytes for each sweep
	resume    time.Time // the end of the last pause
}

// limits reports whether the allowance applies.
func (q quota) limits(now time.Time) bool { return now.Sub(q.resume) < quotaMemory }

// pauses reports whether the broker gets no Fetch.
func (q quota) pauses(now time.Time) bool { return now.Before(q.resume) }

// throttled returns the quota after a response with a throttle time.
func (q quota) throttled(now time.Time, throttle time.Duration) quota {
	allowance := int32(firstAllowance)
	if q.limits(now) {
		allowance = max(q.allowance/2, leastAllowance)
	}
	return quota{allowance, now.Add(max(throttle, quotaWindow))}
}

// exhausted returns the quota after a sweep that had more to read than its allowance.
func (q quota) exhausted() quota {
	q.allowance = min(q.allowance+q.allowance/allowanceGrowth, MaxFetchBytes)
	return q
}
