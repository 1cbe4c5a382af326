// Package delay decides when an alert is due. Other packages only list an alert's delays, each with a
// [Reason] that says what ends it. [List.Decide] combines them.
//
// Reports print the reason of a delay. docs/concepts/paging.md lists those that can last for ever.
package delay

import (
	"math"
	"slices"
	"time"
)

// Open is the Until of a delay whose end is no known age.
const Open = time.Duration(math.MaxInt64)

// Settle is how long an alert waits after the superseding alert has ended. A group that recovers from
// a stop needs that time to catch up, and its lag is no news until then.
const Settle = 5 * time.Minute

// Delay keeps an alert from beginning.
type Delay struct {
	*Reason
	// Until is the problem's age at which the delay ends, or Open.
	Until time.Duration
}

// List holds the delays of one alert. Its methods do not modify it, so copies are independent.
type List []Delay

// Decide returns the delay that ends last. The alert is due from its Until on.
//
// What was learned does not extend a threshold that the operator has lowered. Of equal delays, one that
// names another alert counts, and otherwise the first.
func (l List) Decide() Delay {
	last, lowered := Delay{Reason: Threshold}, l.Has(Lowered)
	for _, d := range l {
		switch {
		case lowered && d.Reason == UsualTransaction:
		case d.Until > last.Until, d.Until == last.Until && d.End == OtherAlert:
			last = d
		}
	}
	return last
}

// With returns the list with a further delay.
func (l List) With(r *Reason, until time.Duration) List {
	return append(slices.Clip(l), Delay{r, until})
}

// Has reports whether some delay has a reason.
func (l List) Has(r *Reason) bool {
	return slices.ContainsFunc(l, func(d Delay) bool { return d.Reason == r })
}

// Only returns the delays that have a reason.
func (l List) Only(r *Reason) List {
	return slices.DeleteFunc(slices.Clone(l), func(d Delay) bool { return d.Reason != r })
}

// Without returns the delays that have another reason.
func (l List) Without(r *Reason) List {
	return slices.DeleteFunc(slices.Clone(l), func(d Delay) bool { return d.Reason == r })
}

// EndingBy returns the list with every delay ending at an age, or earlier.
func (l List) EndingBy(age time.Duration) List {
	ended := slices.Clone(l)
	for i := range ended {
		ended[i].Until = min(ended[i].Until, age)
	}
	return ended
}
