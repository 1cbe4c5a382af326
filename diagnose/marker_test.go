package diagnose

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestAMarkerIsNotUnread(t *testing.T) {
	unread := []string{"inactive with unread offsets", "1 offset behind", "check the application"}
	for name, c := range map[string]struct {
		readable     lag.OptionalInt[lag.Count]
		says, avoids []string
	}{
		"a marker":    {lag.KnownInt[lag.Count](0), []string{"HEALTHY", "has read everything"}, unread},
		"a record":    {lag.KnownInt[lag.Count](1), unread, nil},
		"not fetched": {says: unread},
	} {
		t.Run(name, func(t *testing.T) {
			checkWords(t, stood(func(v *lag.View) {
				row := group(v, "billing", "orders", 3, 10585, lag.StateInactive)
				row.Readable, row.Owner = c.readable, nil
				v.Groups[0].Members, v.Groups[0].Duty = lag.KnownInt(0), lag.DutyNone
			}).report(), c.says, c.avoids)
		})
	}
}
