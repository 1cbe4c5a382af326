package command

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// mustBeDue requires exactly some due alerts, by name.
func (s secured) mustBeDue(when string, want ...string) {
	s.t.Helper()
	var due []string
	for _, a := range s.alerts("") {
		if a.State == "due" {
			due = append(due, a.Name)
		}
	}
	if !slices.Equal(due, want) {
		s.t.Errorf("%s: the due alerts are %q, want %q", when, due, want)
	}
}

// timeOut lets a transaction on shop.orders time out.
func (s secured) timeOut(id string, timeout time.Duration) {
	s.begin(s.producer(id, timeout), "shop.orders", 0, 1)
	time.Sleep(timeout + 15*time.Second)
}

func TestALateGrantReportsNoOldTimeout(t *testing.T) {
	for name, withheld := range logDenials {
		for when, revoked := range map[string]bool{"from the start": false, "for a while": true} {
			t.Run(name+" "+when, func(t *testing.T) {
				memnet.Test(t, func(t *testing.T) {
					s := newSecured(t, allACLsBut()...)
					s.transact(s.producer("invoicing-0", time.Minute), kgo.TryCommit, time.Second)
					// With literal names, Metadata requests the log by its name.
					serve := func() { s.serve("--collector.txnlog", `--topics.include=shop\.orders`); time.Sleep(25 * time.Second) }
					if revoked {
						serve()
					}
					s.revoke(withheld...)
					if !revoked {
						serve()
					}
					s.timeOut("payments-0", 3*time.Second)
					time.Sleep(20 * time.Second)
					s.grant(readLog)
					time.Sleep(20 * time.Second)
					s.mustBeDue("after the grant")
					s.timeOut("payments-1", 3*time.Second)
					time.Sleep(20 * time.Second)
					s.mustBeDue("after a new timeout", "KafkaTransactionTimedOut")
				})
			})
		}
	}
}

// The exporter cannot know whether a producer has committed while the log was denied.
func TestAbortsAreCountedAgainAfterADenial(t *testing.T) {
	const page, ticket = "KafkaProducersNotCommitting", "KafkaTransactionsAborting"
	for name, story := range map[string]func(s secured, producer *kgo.Client){
		"a producer that committed meanwhile does not page": func(s secured, producer *kgo.Client) {
			s.transact(producer, kgo.TryAbort, 7*time.Minute)
			s.revoke(readLog)
			time.Sleep(20 * time.Second)
			s.transact(producer, kgo.TryCommit, 3*time.Minute)
			s.grant(readLog)
			time.Sleep(20 * time.Second)
			s.transact(producer, kgo.TryAbort, time.Minute)
			if due := s.alerts(""); slices.ContainsFunc(due, func(a diagnose.Alert) bool { return a.Name == page && a.State == "due" }) {
				s.t.Errorf("it pages: %+v", due)
			}
		},
		"a ticket that was not due does not follow a recovery": func(s secured, producer *kgo.Client) {
			s.transact(producer, kgo.TryAbort, 4*time.Minute)
			s.revoke(readLog)
			time.Sleep(20 * time.Second)
			s.transact(producer, kgo.TryCommit, time.Second)
			s.grant(readLog)
			time.Sleep(2 * time.Minute)
			s.mustBeDue("two minutes after the grant")
		},
		"a producer that keeps failing pages as after a start": func(s secured, producer *kgo.Client) {
			s.transact(producer, kgo.TryAbort, 2*time.Minute)
			s.revoke(readLog)
			s.transact(producer, kgo.TryAbort, time.Minute)
			s.grant(readLog)
			s.transact(producer, kgo.TryAbort, 11*time.Minute)
			s.mustBeDue("11 minutes after the grant", page, ticket)
		},
		"a page continues": func(s secured, producer *kgo.Client) {
			s.transact(producer, kgo.TryAbort, 11*time.Minute)
			s.revoke(readLog)
			s.transact(producer, kgo.TryAbort, time.Minute)
			s.mustBeDue("during the denial", page, ticket)
			s.grant(readLog)
			s.transact(producer, kgo.TryAbort, time.Minute)
			s.mustBeDue("after the grant", page, ticket)
		},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newSecured(t, allACLsBut()...)
				s.serve("--collector.txnlog")
				time.Sleep(15 * time.Second)
				story(s, s.producer("invoicing-0", time.Minute))
			})
		})
	}
}

// serveBesideBilling starts an exporter, and lets it see the group billing work.
func (s secured) serveBesideBilling(flags ...string) {
	s.transact(s.producer("invoicing-0", time.Minute), kgo.TryCommit, time.Second)
	s.serve(append(flags, "--groups.commit-intervals=billing 10s")...)
	for offset := range int64(6) {
		s.produce("shop.orders", 0, 1)
		s.commit("billing", "shop.orders", 0, 3+offset)
		time.Sleep(10 * time.Second)
	}
}

// deleteBilling deletes that group, and returns the time.
func (s secured) deleteBilling() time.Time {
	kit.Until(s.t, 20*time.Second, time.Second, "the deletion", func() bool { // a request can go to a stopped broker
		_, err := s.admin.DeleteGroup(s.t.Context(), "billing")
		return err == nil
	})
	return time.Now()
}

// mustReportRemoval requires a due ticket on removed offsets, and its start at about a time.
func (s secured) mustReportRemoval(at time.Time) {
	s.t.Helper()
	alerts := s.alerts("")
	if !slices.ContainsFunc(alerts, func(a diagnose.Alert) bool {
		return a.Name == "KafkaGroupOffsetsRemoved" && a.Due() && a.Since.Sub(at).Abs() <= 30*time.Second
	}) {
		s.t.Errorf("alerts %+v, want one on a removal at %v", alerts, at)
	}
}

// A sweep that is denied a group cannot prove that another one is gone.
func TestALateGrantDoesNotDateRemovedOffsets(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSecured(t, append(allACLsBut(describeGroups), "Describe --group billing")...)
		s.commit("audit", "shop.orders", 0, 0)
		s.serveBesideBilling()
		removed := s.deleteBilling()
		time.Sleep(5 * time.Minute)
		s.mustBeDue("before the grant")
		s.grant(describeGroups)
		time.Sleep(time.Minute)
		s.mustReportRemoval(removed)
		if alerts := s.alerts(""); len(alerts) != 1 {
			t.Errorf("want no further alert, got %+v", alerts)
		}
	})
}

func TestADenialThatHidesNoGroupCostsNoTicketOnRemovedOffsets(t *testing.T) {
	for name, withheld := range map[string][]string{
		"a hidden log": {readLog, describeTopics}, "an unreadable log": {readLog}, "no transactional IDs": {describeIDs}, "no Read": {readShop},
	} {
		for when, outage := range map[string]time.Duration{"at once": 0, "after an outage": 12 * time.Minute} {
			t.Run(name+" "+when, func(t *testing.T) {
				memnet.Test(t, func(t *testing.T) {
					s := newSecured(t, allACLsBut(withheld...)...)
					s.create("shop.single", fragile)
					s.serveBesideBilling("--collector.txnlog")
					s.begin(s.producer("payments-0", 15*time.Minute), "shop.orders", 0, 1) // needs the denied lookups
					time.Sleep(time.Minute)
					if outage > 0 {
						s.must(s.cluster.Stop(2))
						time.Sleep(30 * time.Second)
					}
					s.deleteBilling()
					if outage > 0 {
						time.Sleep(outage)
						s.must(s.cluster.Start(2))
					}
					provable := time.Now()
					time.Sleep(time.Minute)
					s.mustReportRemoval(provable)
				})
			})
		}
	}
}

// The group is only hidden, so nothing was removed.
func TestADeniedGroupIsNotReportedAsRemoved(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newSecured(t, allACLsBut(readLog)...)
		s.serveBesideBilling("--collector.txnlog")
		s.revoke(describeGroups)
		time.Sleep(3 * time.Minute)
		s.mustBeDue("during the denial")
	})
}

func TestALateGrantOnATopicReportsNoOldTimeout(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		// The denied log keeps the sweeps incomplete, so the hidden topic does not count as deleted.
		s := newSecured(t, append(allACLsBut(describeTopics, readLog), "Describe --topic __transaction_state")...)
		s.serve("--collector.txnlog")
		s.begin(s.producer("payments-0", 6*time.Minute), "shop.orders", 0, 1)
		time.Sleep(time.Minute)
		s.revoke(readShop)
		time.Sleep(12 * time.Minute)
		s.grant(readShop)
		time.Sleep(30 * time.Second)
		s.mustBeDue("after the grant")
	})
}
