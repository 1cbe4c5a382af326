package delay

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
)

func TestTheDelayThatEndsLastDecides(t *testing.T) {
	const short, long = time.Minute, time.Hour
	for name, c := range map[string]struct {
		delays List
		want   Delay
	}{
		"no delay":                        {nil, Delay{Threshold, 0}},
		"a usual duration":                {List{{Threshold, short}, {UsualTransaction, long}}, Delay{UsualTransaction, long}},
		"a lowered threshold":             {List{{UsualTransaction, long}, {Lowered, short}}, Delay{Lowered, short}},
		"a fault and a lowered threshold": {List{{Lowered, short}, {KafkaFault, Open}}, Delay{KafkaFault, Open}},
		"equal delays":                    {List{{Threshold, short}, {UsualWait, short}}, Delay{Threshold, short}},
		"another alert":                   {List{{NeedNotRun, Open}, {MoreSpecific, Open}}, Delay{MoreSpecific, Open}},
		"ended early":                     {List{{Threshold, short}, {Learning, Open}}.EndingBy(long), Delay{Learning, long}},
		"only one reason":                 {List{{Doubt, short}, {Learning, long}}.Only(Doubt), Delay{Doubt, short}},
		"without one reason":              {List{{Doubt, short}}.With(Learning, long).Without(Learning), Delay{Doubt, short}},
	} {
		if got := c.delays.Decide(); got != c.want {
			t.Errorf("%s: %s until %v, want %s until %v", name, got.Name, got.Until, c.want.Name, c.want.Until)
		}
	}
}

func TestOnlyAGroupThatNeedNotRunWaitsWithoutEnd(t *testing.T) {
	for _, r := range Reasons {
		if endless := r == NeedNotRun || r == Dormant || r == MayBeIdle; (r.End == None) != endless {
			t.Errorf("%s has the end %d", r.Name, r.End)
		}
	}
}

func TestTheManualListsTheReasonsThatNeverEnd(t *testing.T) {
	const page = "../../docs/concepts/paging.md"
	content, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	want := string(content)
	for _, r := range Reasons {
		row := regexp.MustCompile("(?m)^\\| `" + r.Name + "` \\|[^|]*\\|")
		if endless := r.End == None || r == OnlyTransactions; row.MatchString(want) != endless {
			t.Errorf("%s must have a row for `%s` if and only if that delay can last for ever", page, r.Name)
		}
		want = row.ReplaceAllLiteralString(want, fmt.Sprintf("| `%s` | %s |", r.Name, r.Why))
	}
	golden.Check(t, page, want)
}
