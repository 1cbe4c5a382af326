package forecast

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// seconds returns a duration in whole seconds. It is unknown beyond a century, which no longer
// fits into calculations.
func seconds(s float64) (unknown lag.OptionalInt[time.Duration]) {
	const century = 100 * 365 * 24 * 3600
	if !(s <= century) { // also if s is not a number
		return unknown
	}
	return lag.KnownInt(time.Duration(max(0, s)+0.5) * time.Second)
}
