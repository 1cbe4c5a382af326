package forecast

import (
	"math"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestAnEstimateBeyondACenturyIsUnknown(t *testing.T) {
	const century = 100 * 365 * 24 * time.Hour
	for s, want := range map[float64]lag.OptionalInt[time.Duration]{
		-5: lag.KnownInt[time.Duration](0), 1.5: lag.KnownInt(2 * time.Second), century.Seconds(): lag.KnownInt(century),
		century.Seconds() + 1: {}, math.Inf(1): {}, math.NaN(): {},
	} {
		if got := seconds(s); got != want {
			t.Errorf("%v s: %v, want %v", s, got, want)
		}
	}
}
