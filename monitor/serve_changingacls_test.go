package monitor_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// mustBeDue requires exactly some due alerts, by name.
func mustBeDue(s harness.Secured, when string, want ...string) {
	s.T.Helper()
	var due []string
	for _, a := range s.Alerts("") {
		if a.State == "due" {
			due = append(due, a.Name)
		}
	}
	if !slices.Equal(due, want) {
		s.T.Errorf("%s: the due alerts are %q, want %q", when, due, want)
	}
}

// timeOut lets a transaction on shop.orders time out.
func timeOut(s harness.Secured, id string, timeout time.Duration) {
	s.Begin(s.Producer(id, timeout), "shop.orders", 0, 1)
	time.Sleep(timeout + 15*time.Second)
}

func TestALateGrantReportsNoOldTimeout(t *testing.T) {
	for name, withheld := range harness.LogDenials {
		for when, revoked := range map[string]bool{"from the start": false, "for a while": true} {
			t.Run(name+" "+when, func(t *testing.T) {
				memnet.Test(t, func(t *testing.T) {
					s := harness.NewSecured(t, harness.AllACLsBut()...)
					s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryCommit, time.Second)
					// With literal names, Metadata requests the log by its name.
					serve := func() { s.Serve("--collector.txnlog", `--topics.include=shop\.orders`); time.Sleep(25 * time.Second) }
					if revoked {
						serve()
					}
					s.Revoke(withheld...)
					if !revoked {
						serve()
					}
					timeOut(s, "payments-0", 3*time.Second)
					time.Sleep(20 * time.Second)
					if !revoked {
						time.Sleep(10 * time.Minute) // the first read covers the past hour, and reports a recent timeout
					}
					s.Grant(harness.ReadLog)
					time.Sleep(20 * time.Second)
					mustBeDue(s, "after the grant")
					timeOut(s, "payments-1", 3*time.Second)
					time.Sleep(20 * time.Second)
					mustBeDue(s, "after a new timeout", "KafkaTransactionTimedOut")
				})
			})
		}
	}
}

// The exporter cannot know whether a producer has committed while the log was denied.
func TestAbortsAreCountedAgainAfterADenial(t *testing.T) {
	const page, ticket = "KafkaProducersNotCommitting", "KafkaTransactionsAborting"
	for name, story := range map[string]func(s harness.Secured, producer *kgo.Client){
		"a producer that committed meanwhile does not page": func(s harness.Secured, producer *kgo.Client) {
			s.Transact(producer, kgo.TryAbort, 7*time.Minute)
			s.Revoke(harness.ReadLog)
			time.Sleep(20 * time.Second)
			s.Transact(producer, kgo.TryCommit, 3*time.Minute)
			s.Grant(harness.ReadLog)
			time.Sleep(20 * time.Second)
			s.Transact(producer, kgo.TryAbort, time.Minute)
			if due := s.Alerts(""); slices.ContainsFunc(due, func(a diagnose.Alert) bool { return a.Name == page && a.State == "due" }) {
				s.T.Errorf("it pages: %+v", due)
			}
		},
		"a ticket that was not due does not follow a recovery": func(s harness.Secured, producer *kgo.Client) {
			s.Transact(producer, kgo.TryAbort, 4*time.Minute)
			s.Revoke(harness.ReadLog)
			time.Sleep(20 * time.Second)
			s.Transact(producer, kgo.TryCommit, time.Second)
			s.Grant(harness.ReadLog)
			time.Sleep(2 * time.Minute)
			mustBeDue(s, "two minutes after the grant")
		},
		"a producer that keeps failing pages as after a start": func(s harness.Secured, producer *kgo.Client) {
			s.Transact(producer, kgo.TryAbort, 2*time.Minute)
			s.Revoke(harness.ReadLog)
			s.Transact(producer, kgo.TryAbort, time.Minute)
			s.Grant(harness.ReadLog)
			s.Transact(producer, kgo.TryAbort, 11*time.Minute)
			mustBeDue(s, "11 minutes after the grant", page, ticket)
		},
		"a page continues": func(s harness.Secured, producer *kgo.Client) {
			s.Transact(producer, kgo.TryAbort, 11*time.Minute)
			s.Revoke(harness.ReadLog)
			s.Transact(producer, kgo.TryAbort, time.Minute)
			mustBeDue(s, "during the denial", page, ticket)
			s.Grant(harness.ReadLog)
			s.Transact(producer, kgo.TryAbort, time.Minute)
			mustBeDue(s, "after the grant", page, ticket)
		},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewSecured(t, harness.AllACLsBut()...)
				s.Serve("--collector.txnlog")
				time.Sleep(15 * time.Second)
				story(s, s.Producer("invoicing-0", time.Minute))
			})
		})
	}
}

// serveBesideBilling starts an exporter, and lets it see the group billing work.
func serveBesideBilling(s harness.Secured, flags ...string) {
	s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryCommit, time.Second)
	s.Serve(append(flags, "--groups.commit-intervals=billing 10s")...)
	for offset := range int64(6) {
		s.Produce("shop.orders", 0, 1)
		s.Commit("billing", "shop.orders", 0, 3+offset)
		time.Sleep(10 * time.Second)
	}
}

// deleteBilling deletes that group, and returns the time.
func deleteBilling(s harness.Secured) time.Time {
	kit.Until(s.T, 20*time.Second, time.Second, "the deletion", func() bool { // a request can go to a stopped broker
		_, err := s.Admin.DeleteGroup(s.T.Context(), "billing")
		return err == nil
	})
	return time.Now()
}

// mustReportRemoval requires a due ticket on removed offsets, and its start at about a time.
func mustReportRemoval(s harness.Secured, at time.Time) {
	s.T.Helper()
	alerts := s.Alerts("")
	if !slices.ContainsFunc(alerts, func(a diagnose.Alert) bool {
		return a.Name == "KafkaGroupOffsetsRemoved" && a.Due() && a.Since.Sub(at).Abs() <= 30*time.Second
	}) {
		s.T.Errorf("alerts %+v, want one on a removal at %v", alerts, at)
	}
}

// A sweep that is denied a group cannot prove that another one is gone.
func TestALateGrantDoesNotDateRemovedOffsets(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, append(harness.AllACLsBut(harness.DescribeGroups), "Describe --group billing")...)
		s.Commit("audit", "shop.orders", 0, 0)
		serveBesideBilling(s)
		removed := deleteBilling(s)
		time.Sleep(5 * time.Minute)
		mustBeDue(s, "before the grant")
		s.Grant(harness.DescribeGroups)
		time.Sleep(time.Minute)
		mustReportRemoval(s, removed)
		if alerts := s.Alerts(""); len(alerts) != 1 {
			t.Errorf("want no further alert, got %+v", alerts)
		}
	})
}

func TestADenialThatHidesNoGroupCostsNoTicketOnRemovedOffsets(t *testing.T) {
	for name, withheld := range map[string][]string{
		"a hidden log": {harness.ReadLog, harness.DescribeTopics}, "an unreadable log": {harness.ReadLog}, "no transactional IDs": {harness.DescribeIDs}, "no Read": {harness.ReadShop},
	} {
		for when, outage := range map[string]time.Duration{"at once": 0, "after an outage": 12 * time.Minute} {
			t.Run(name+" "+when, func(t *testing.T) {
				memnet.Test(t, func(t *testing.T) {
					s := harness.NewSecured(t, harness.AllACLsBut(withheld...)...)
					s.Create("shop.single", harness.Fragile)
					serveBesideBilling(s, "--collector.txnlog")
					s.Begin(s.Producer("payments-0", 15*time.Minute), "shop.orders", 0, 1) // needs the denied lookups
					time.Sleep(time.Minute)
					if outage > 0 {
						s.Must(s.Cluster.Stop(2))
						time.Sleep(30 * time.Second)
					}
					deleteBilling(s)
					if outage > 0 {
						time.Sleep(outage)
						s.Must(s.Cluster.Start(2))
					}
					provable := time.Now()
					time.Sleep(time.Minute)
					mustReportRemoval(s, provable)
				})
			})
		}
	}
}

// The group is only hidden, so nothing was removed.
func TestADeniedGroupIsNotReportedAsRemoved(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, harness.AllACLsBut(harness.ReadLog)...)
		serveBesideBilling(s, "--collector.txnlog")
		s.Revoke(harness.DescribeGroups)
		time.Sleep(3 * time.Minute)
		mustBeDue(s, "during the denial")
	})
}

func TestALateGrantOnATopicReportsNoOldTimeout(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, append(harness.AllACLsBut(harness.DescribeTopics, harness.ReadLog), "Describe --topic __transaction_state")...)
		s.Serve("--collector.txnlog")
		s.Begin(s.Producer("payments-0", 6*time.Minute), "shop.orders", 0, 1)
		time.Sleep(time.Minute)
		s.Revoke(harness.ReadShop)
		time.Sleep(12 * time.Minute)
		s.Grant(harness.ReadShop)
		time.Sleep(30 * time.Second)
		mustBeDue(s, "after the grant")
	})
}
