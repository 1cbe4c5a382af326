package broker

// maxDoublings limits a backoff to 32 rounds.
const maxDoublings = 5

// Backoff schedules the next attempt 2, 4, 8, 16 and then 32 rounds after each
// consecutive failure. The zero value allows an attempt.
type Backoff struct{ failures, next int }

// Fail records a failure in a round. Further failures in that round do not count.
func (b *Backoff) Fail(round int) {
	if !b.Active(round) {
		b.failures++
		b.next = round + 1<<min(b.failures, maxDoublings)
	}
}

// Active reports whether a round must skip the attempt.
func (b Backoff) Active(round int) bool { return round < b.next }
