package alert

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// endTransactions makes an application end one transaction in each sweep. The results repeat.
func (s *scene) endTransactions(application string, topics []string, results ...lag.TransactionResult) {
	s.amend = func(v *lag.View) {
		e := lag.EndedTransaction{Application: application, ID: application + "-0", Result: results[int(s.now/sweepInterval)%len(results)]}
		if e.Result != lag.Committed {
			e.AbortedOn = topics
		}
		v.TransactionLog = &lag.TransactionLog{Ended: []lag.EndedTransaction{e}}
	}
}

func TestAnAlertOnAProducerNamesItsTopics(t *testing.T) {
	for want, topics := range map[string][]string{
		"topic bills.":             {"__consumer_offsets", "bills"},
		"topics a, b, c and more.": {"d", "c", "b", "a"},
		`topic "a\nb".`:            {"a\nb"},
		"":                         {"__consumer_offsets"},
	} {
		s := working()
		s.endTransactions("tx", topics, lag.TimedOut)
		timeOut := s.amend
		s.amend = func(v *lag.View) {
			timeOut(v)
			v.TransactionLog.TakenOver, v.TransactionLog.TakenOverIDs = []string{"tx"}, map[string]string{"tx-0": "tx"}
		}
		s.run(12*time.Minute, s.catchUp)
		for _, kind := range condition.Kinds() {
			if kind.Level != condition.Application {
				continue
			}
			detail := s.find(kind).Detail
			if !strings.Contains(detail, want) || strings.Contains(detail, "topic") != (want != "") {
				t.Errorf("%s: got %q, want %q", kind.Alert, detail, want)
			}
		}
	}
}

func TestAStopNamesOnlyTheAbortsOfItsOwnProducer(t *testing.T) {
	always, sometimes := []lag.TransactionResult{lag.Aborted}, []lag.TransactionResult{lag.Aborted, lag.Aborted, lag.Committed}
	for name, c := range map[string]struct {
		application string
		results     []lag.TransactionResult
		headStart   time.Duration
		named       bool
	}{
		"an equal name":                      {"billing", always, 0, true},
		"a similar name":                     {"billing-tx", always, 0, true},
		"a similar name that failed earlier": {"billing-export", always, 4 * time.Minute, false},
		"another application":                {"shipping", always, 0, false},
		"aborts between commits":             {"billing", sometimes, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			s, control := working(), working()
			s.endTransactions(c.application, []string{"bills"}, c.results...)
			s.run(c.headStart, s.catchUp)
			control.run(c.headStart, control.catchUp)
			texts := make(map[string]bool)
			for range 9 * time.Minute / sweepInterval {
				s.run(sweepInterval)
				control.run(sweepInterval)
				got, want := s.find(condition.Stopped), control.find(condition.Stopped)
				if got.State == Due {
					texts[got.Title+got.Step+got.Detail] = true
					if strings.Contains(got.Title, "aborting") != c.named || strings.Contains(got.Detail, c.application+" has aborted") != c.named {
						t.Fatalf("got %+v", got.Text)
					}
				}
				got.Text, got.Aborting = want.Text, want.Aborting
				if !reflect.DeepEqual(got, want) {
					t.Fatalf("the aborts changed more than the text:\ngot  %+v\nwant %+v", got, want)
				}
			}
			if len(texts) != 1 {
				t.Errorf("want one text of the page, got %v", texts)
			}
		})
	}
}

func TestAStopThatNamesAbortsChangesNoAlertOnTheProducer(t *testing.T) {
	s, control := working(), working()
	s.endTransactions("billing", nil, lag.Aborted)
	control.endTransactions("billing", nil, lag.Aborted)
	s.run(9 * time.Minute)
	control.run(9*time.Minute, control.catchUp)
	for _, kind := range []*condition.Kind{condition.Aborting, condition.NotCommitting} {
		if got, want := s.find(kind), control.find(kind); !reflect.DeepEqual(got, want) {
			t.Errorf("got  %+v\nwant %+v", got, want)
		}
	}
}

func TestAStopThatStandsForItsProducerNamesTheTopics(t *testing.T) {
	s := working()
	s.endTransactions("billing", []string{"bills"}, lag.Aborted)
	s.run(12 * time.Minute)
	if page := s.find(condition.Stopped); page.Application() != "billing" || !strings.Contains(page.Detail, "topic bills") {
		t.Errorf("got %+v", page)
	}
}
