package lag

import (
	"math"
	"time"
)

// Optional is a value that may be unknown. Renderers omit an unknown value instead of
// showing 0 or −1.
type Optional[T any] struct {
	value T
	known bool
}

// Known returns the Optional that holds v.
func Known[T any](v T) Optional[T] { return Optional[T]{value: v, known: true} }

// Get returns the value and whether it is known.
func (o Optional[T]) Get() (T, bool) { return o.value, o.known }

// IsKnown reports whether there is a value.
func (o Optional[T]) IsKnown() bool { return o.known }

// OrZero returns the value, or the zero value if it is unknown. It is for decisions, never for output.
func (o Optional[T]) OrZero() T { return o.value }

// Int is the type of an offset, a count or a duration.
type Int interface{ ~int | ~int64 }

// OptionalInt is an Optional for an offset, a count or a duration, in half the memory. A view has
// nine of them for each committed offset.
type OptionalInt[T Int] struct {
	// rank is the value's distance from math.MinInt64. That number stands for unknown, so the zero
	// OptionalInt is unknown.
	rank uint64
}

// rankOfZero is the distance from math.MinInt64 to 0.
const rankOfZero = 1 << 63

// KnownInt returns the OptionalInt that holds v. It stores math.MinInt64 as the next higher number.
func KnownInt[T Int](v T) OptionalInt[T] {
	return OptionalInt[T]{uint64(max(int64(v), math.MinInt64+1)) + rankOfZero}
}

// Get returns the value and whether it is known.
func (o OptionalInt[T]) Get() (T, bool) { return o.OrZero(), o.IsKnown() }

// IsKnown reports whether there is a value.
func (o OptionalInt[T]) IsKnown() bool { return o.rank != 0 }

// OrZero returns the value, or 0 if it is unknown. It is for decisions, never for output.
func (o OptionalInt[T]) OrZero() T {
	if !o.IsKnown() {
		return 0
	}
	return T(o.rank - rankOfZero)
}

// Pointer returns the value for JSON, in which an unknown one is null or omitted.
func (o OptionalInt[T]) Pointer() *T {
	if !o.IsKnown() {
		return nil
	}
	return new(o.OrZero())
}

// KnownBelow reports whether two values are known, and the first is the lower one.
func KnownBelow[T Int](a, b OptionalInt[T]) bool { return a.IsKnown() && a.rank < b.rank }

// Positive returns d, or unknown if d is 0.
func Positive(d time.Duration) (unknown OptionalInt[time.Duration]) {
	if d <= 0 {
		return unknown
	}
	return KnownInt(d)
}
