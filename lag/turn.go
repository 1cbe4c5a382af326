package lag

import "time"

// turnShare is how old a member's other backlog must be, as a part of a partition's wait, to
// explain that wait. A member that is far less behind has had its turn there.
const turnShare = 0.5

// memberWork is what one member has done recently, on any topic.
type memberWork struct {
	// age is the age of the oldest record that a commit of the member left unread. ago is the time since
	// that commit.
	age, ago time.Duration
	// advancing counts the partitions on which the member works off a backlog, and waiting the partitions
	// without a commit.
	advancing, waiting int
}

// advance adds a partition on which a recent commit left an old record unread.
func (w *memberWork) advance(age, ago time.Duration) {
	w.advancing++
	if age >= w.age {
		w.age, w.ago = age, ago
	}
}

// explains reports whether a partition of the member only waits for its turn. A client may finish what
// it has fetched of one partition before it reads the next. A client that reads several partitions at
// once and omits a single partition takes no turns. That shows only in prompt commits, because a rare
// commit can cover several turns.
func (w *memberWork) explains(wait time.Duration, prompt bool) bool {
	omitsOne := prompt && w.advancing > 1 && w.waiting == 1
	return !omitsOne && float64(w.age) >= turnShare*float64(wait)
}
