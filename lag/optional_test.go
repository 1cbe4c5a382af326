package lag

import (
	"math"
	"testing"
)

func TestOptionalIntKeepsItsValue(t *testing.T) {
	for _, v := range []Offset{math.MinInt64 + 1, -1001, -1, 0, 1, math.MaxInt64} {
		if got, known := KnownInt(v).Get(); got != v || !known {
			t.Errorf("KnownInt(%d) holds %d, known %t", v, got, known)
		}
	}
	// time.Time.Sub returns this number if its result overflows.
	if got, known := KnownInt(Offset(math.MinInt64)).Get(); got != math.MinInt64+1 || !known {
		t.Errorf("the lowest number became %d, known %t", got, known)
	}
	if got, known := (OptionalInt[Offset]{}).Get(); got != 0 || known {
		t.Errorf("the zero value holds %d, known %t", got, known)
	}
}

func TestKnownBelow(t *testing.T) {
	var unknown OptionalInt[Count]
	low, high := KnownInt(Count(-1)), KnownInt(Count(1))
	if !KnownBelow(low, high) || KnownBelow(high, low) || KnownBelow(low, low) {
		t.Error("known values are in the wrong order")
	}
	if KnownBelow(unknown, high) || KnownBelow(low, unknown) || KnownBelow(unknown, unknown) {
		t.Error("an unknown value has an order")
	}
}
