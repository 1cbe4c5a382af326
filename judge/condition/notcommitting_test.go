package condition

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// ending returns the last judgement of an application whose transactions end as a text says, one
// character per minute: t for a timeout, a for an abort and c for a commit. Group g is stopped.
func ending(application, minutes string) *Set {
	results := map[rune]lag.TransactionResult{'t': lag.TimedOut, 'a': lag.Aborted, 'c': lag.Committed}
	tracker := NewTracker(Policy{})
	var set *Set
	for i, r := range minutes {
		row := late(lag.StateStopped, 5, 0)
		row.WaitingFor = time.Duration(1+i) * minute
		view := readerView(row)
		view.Groups[0].Members, view.Groups[0].Topics[0].Expectation.Provisional = lag.KnownInt(1), true
		view.Ended = origin.Add(time.Duration(i) * minute)
		if result, ended := results[r]; ended {
			e := lag.EndedTransaction{Application: application, Result: result, Timeout: minute}
			view.Fetched = []lag.EndedTransaction{e, e} // on two partitions
		}
		set = tracker.Judge(view)
	}
	return set
}

func TestWhenAProducerCommitsNothing(t *testing.T) {
	for minutes, want := range map[string]string{
		"t": "excused", "tt": "holds", "ttttt": "holds", "tttttt": "due", "t....t": "holds", "t.t..t": "due", "ttt...": "holds",
		"tttctt": "holds", "ttttttc": "", "tttttt........": "due", "tttttt.........": "",
		"aa": "", "aaaaaaaaaa": "excused", "aaaaaaaaaaa": "due", "taaaaaaaaa": "excused", "ttaaaa": "due",
	} {
		set, subject, got := ending("app", minutes), Subject{Application: "app"}, ""
		switch c := set.Find(NotCommitting, subject); {
		case c == nil:
		case c.Due():
			got = "due"
		case c.Holds():
			got = "holds"
		default:
			got = "excused"
		}
		if got != want {
			t.Errorf("%s: %q, want %q", minutes, got, want)
		}
		// The ticket ends together with the page.
		timeout := set.Find(TimedOut, subject)
		if repeated := strings.Count(minutes, "t") > 1 && want != ""; (timeout != nil && timeout.Due()) != repeated {
			t.Errorf("%s: the ticket on timeouts is not %t", minutes, repeated)
		}
	}
}

func TestAGroupPagesForItsOwnProducer(t *testing.T) {
	for application, own := range map[string]bool{"g": true, "g-sink": true, "go": false, "h": false} {
		set := ending(application, "tttttt")
		stop, producer := set.Find(Stopped, reader), set.Find(NotCommitting, Subject{Application: application})
		if stop.Due() != own || producer.Due() == own || (stop.Aborts.Timeout == minute) != own {
			t.Errorf("%s: %+v\n%+v", application, stop, producer)
		}
	}
}

func TestASimilarNameAloneRemovesNoPage(t *testing.T) {
	set := ending("g-sink", "...............tttttt")
	if producer := set.Find(NotCommitting, Subject{Application: "g-sink"}); !producer.Due() {
		t.Errorf("a group that stopped 15 minutes earlier took its page: %+v", producer)
	}
}

// timingOut returns the judgement after two timeouts of each transactional ID of the application app.
// Each ID begins a minute after the one before.
func timingOut(timeout time.Duration, ids ...string) (set *Set) {
	tracker := NewTracker(Policy{})
	for round := range time.Duration(2) {
		for i, id := range ids {
			ended := []lag.EndedTransaction{
				{Application: "app", ID: id, Result: lag.TimedOut, Timeout: timeout},
				{Application: "app", ID: "healthy", Result: lag.Committed},
			}
			set = tracker.Judge(&lag.View{Ended: origin.Add(round*timeout + time.Duration(i)*minute), Fetched: ended})
		}
	}
	return set
}

func TestTwoLongTimeoutsOfOneIDPage(t *testing.T) {
	for timeout, want := range map[time.Duration]bool{alertAfter - time.Second: false, alertAfter: true} {
		set := timingOut(timeout, "app-1")
		if got := set.Find(NotCommitting, Subject{Application: "app"}).Due(); got != want {
			t.Errorf("%v: due is %t, want %t", timeout, got, want)
		}
		if got := set.KeepsTimingOut(Cause{Application: "app", TransactionalID: "app-1"}, "orders"); got != want {
			t.Errorf("%v: the ID keeps timing out is %t, want %t", timeout, got, want)
		}
		if set.KeepsTimingOut(Cause{Application: "app", TransactionalID: "healthy"}, "orders") {
			t.Errorf("%v: an ID that commits keeps timing out", timeout)
		}
	}
}

func TestThePageNamesTheIDThatFailedFirst(t *testing.T) {
	c := timingOut(10*minute, "app-2", "app-1", "app-3").Find(NotCommitting, Subject{Application: "app"})
	if !strings.HasPrefix(c.Hint, "Transactional ID app-2 keeps failing.") || c.For != 12*minute {
		t.Errorf("for %v: %s", c.For, c.Hint)
	}
}
