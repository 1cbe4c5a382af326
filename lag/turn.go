package lag

import "time"

// turnShare is how old a member's other backlog must be, as a part of a partition's wait, to
// explain that wait. A member that is far less behind has had its turn there.
const turnShare = 0.5

// memberWork is what one member has done recently, on any topic.
type memberWork struct {
	// age is that of the oldest record that one of its commits left unread, and ago the time since.
	age, ago time.Duration
	// advancing counts the partitions on which it works off a backlog, and waiting those without a commit.
	advancing, waiting int
}

// advance adds a partition on which a recent commit left an old record unread.
func (w *memberWork) advance(age, ago time.Duration) {
	w.advancing++
	if age >= w.age {
		w.age, w.ago = age, ago
	}
}

// explains reports whether a partition of the member only waits for its turn. A client may finish
// what it has fetched of one partition before it reads the next. One that reads several partitions
// at once and omits a single one takes no turns. That shows only in prompt commits, because a rare
// one can cover several turns.
func (w *memberWork) explains(wait time.Duration, prompt bool) bool {
	omitsOne := prompt && w.advancing > 1 && w.waiting == 1
	return !omitsOne && float64(w.age) >= turnShare*float64(wait)
}
