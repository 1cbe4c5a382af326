package diagnose

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// checkWords checks the phrases of a report, wherever its lines break.
func checkWords(t *testing.T, report string, says, avoids []string) {
	t.Helper()
	unwrapped := strings.Join(strings.Fields(report), " ")
	for _, text := range says {
		if !strings.Contains(unwrapped, text) {
			t.Errorf("no %q in\n%s", text, report)
		}
	}
	for _, text := range avoids {
		if strings.Contains(unwrapped, text) {
			t.Errorf("%q in\n%s", text, report)
		}
	}
}

// remoteText returns the text that "diagnose --exporter" prints, which knows only the JSON fields.
func remoteText(t *testing.T, r *Report) string {
	t.Helper()
	var encoded, text bytes.Buffer
	var decoded Report
	if err := r.JSON(&encoded); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(encoded.Bytes(), &decoded); err != nil {
		t.Fatal(err)
	}
	if err := decoded.Text(&text, false); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

func ofExporter(o *Options) { o.Unending = true }
func ofBilling(o *Options)  { o.Groups = []string{"billing"} }

// stopped is a scene of the stopped group billing, with a further change.
func stopped(change func(v *lag.View)) scene {
	return stood(func(v *lag.View) {
		group(v, "billing", "orders", 3, 9123, lag.StateStopped)
		v.Groups[0].Duty = lag.DutyExpected
		change(v)
	})
}

// withoutMember is a scene of a group whose records have waited on a topic that no member is assigned.
func withoutMember(readership lag.Readership, waited time.Duration) scene {
	return once(func(v *lag.View) {
		row := group(v, "billing", "orders", 3, 9123, lag.StateInactive)
		row.Owner, row.RecordSeen, row.UnassignedFor = nil, true, waited
		v.Groups[0].Duty = lag.DutyExpected
		topic := &v.Groups[0].Topics[0]
		topic.Left, topic.Readership, topic.WorkedFor = true, readership, time.Hour
	}).about(ofBilling)
}

// pausing is a scene of a group whose records have waited for ten minutes, which its cadence allows.
func pausing(basis lag.Basis) scene {
	return stood(func(v *lag.View) {
		group(v, "billing", "orders", 3, 9123, lag.StateConsuming).WaitingFor = 10 * time.Minute
		v.Groups[0].Topics[0].Expectation = lag.Expectation{Usual: time.Hour, LateAfter: 90 * time.Minute, Basis: basis}
	})
}

// besideBlocked is a scene of a group without commits, beside a blocked group on another topic.
func besideBlocked(committed lag.Offset, state lag.GroupState) scene {
	return over(20*time.Minute, func(v *lag.View) {
		v.Coverage.TransactionLog, v.PastLog.State = true, lag.PastLogExamined
		group(v, "billing", "orders", 3, committed, state)
		held(v, "payments", 1, blocker(lag.Hanging, lag.CompleteCommit, time.Hour))
		group(v, "shipping", "payments", 1, 9123, lag.StateBlocked).BlockedFor = lag.KnownInt(time.Hour)
	}).about(ofExporter).about(ofBilling)
}

// withoutStateTopic is a scene of some brokers that do not list __transaction_state.
func withoutStateTopic(brokers int) scene {
	return once(func(v *lag.View) {
		cluster, _ := v.Cluster.Get()
		cluster.Brokers = cluster.Brokers[:brokers]
		v.Cluster = lag.Known(cluster)
	}).audited(&lag.Audit{Checks: []lag.Check{{Name: lag.TransactionStateReplication, Result: lag.NotChecked, Gap: lag.GapNotListed}}})
}

func TestReportsClaimOnlyWhatWasSeen(t *testing.T) {
	const replicationFactor, offsetsUnread = "transaction.state.log.replication.factor", "__consumer_offsets was not read"
	for name, c := range map[string]struct {
		scene        scene
		says, avoids []string
	}{
		"a topic without a member has two possible causes": {
			scene:  withoutMember(lag.ReadershipDropped, 20*time.Minute),
			says:   []string{"HELD BACK", "has no member on orders-3", "listener may have died", "may have changed the subscription", "waited for at least 20 m"},
			avoids: []string{"has changed its subscription", "--delete", "Also"},
		},
		"it is not healthy before its ticket either": {
			scene: withoutMember(lag.ReadershipDropped, 2*time.Minute),
			says:  []string{"UNKNOWN", "listener may have died"},
		},
		"abandoned offsets are healthy": {
			scene:  withoutMember(lag.ReadershipAbandoned, 48*time.Hour),
			says:   []string{"HEALTHY", "has no member on orders-3"},
			avoids: []string{"--delete"},
		},
		"a broker that rejects a password has responded": {
			scene: once(func(v *lag.View) {
				*v = lag.View{Ended: v.Ended, Failure: "invalid credentials", Missed: []lag.Miss{{Kind: lag.MissAuthentication, Rejected: true}}}
			}),
			says: []string{"UNKNOWN: no broker accepted the authentication"},
		},
		"a classic rebalance is named": {
			scene: stopped(func(v *lag.View) { v.Groups[0].State = "PreparingRebalance" }),
			says:  []string{"it is rebalancing"},
		},
		"a rebalance of the consumer protocol is named": {
			scene: stopped(func(v *lag.View) { v.Groups[0].State = "Reconciling" }),
			says:  []string{"it is rebalancing"},
		},
		"a plain stop gets no further cause": {
			scene:  stopped(func(*lag.View) {}),
			says:   []string{"A commit is late after 1 m, by groups.still_after."},
			avoids: []string{"rebalanc", "crash loop", offsetsUnread},
		},
		"a filter can hide a pending offset commit": {
			scene:  stopped(func(v *lag.View) { v.Topics = v.Topics[2:] }),
			says:   []string{offsetsUnread},
			avoids: []string{"No transaction blocks it"},
		},
		"a declared interval explains a wait": {
			scene:  pausing(lag.BasisConfigured).about(ofBilling),
			says:   []string{"HEALTHY", "has not committed for at least 10 m", "late after 1 h 30 m, by its declared commit interval"},
			avoids: []string{"is consuming"},
		},
		"a learned interval explains a wait on a selected topic": {
			scene: pausing(lag.BasisWithMembers).about(func(o *Options) { o.Topics = []string{"orders"} }),
			says:  []string{"has not committed for at least 10 m", "late after 1 h 30 m, because the group's usual wait is 1 h"},
		},
		"a group with a backlog does not lack input": {
			scene:  besideBlocked(9123, lag.StateConsuming),
			says:   []string{"HEALTHY"},
			avoids: []string{"downstream"},
		},
		"nor does a group whose topic no transaction has written": {
			scene:  besideBlocked(10586, lag.StateCaughtUp),
			says:   []string{"HEALTHY"},
			avoids: []string{"downstream"},
		},
		"two brokers cannot create the transaction log": {scene: withoutStateTopic(2), says: []string{"only 2 brokers", replicationFactor}},
		"three brokers can":                             {scene: withoutStateTopic(3), avoids: []string{replicationFactor}},
		"a new exporter does not deny its predecessor's page": {
			scene:  stopped(func(*lag.View) {}).about(ofExporter),
			says:   []string{"KafkaGroupStopped, due in 5 m:", "An alert that is not due here may already be firing"},
			avoids: []string{"No page is due", "The page is due"},
		},
	} {
		t.Run(name, func(t *testing.T) { checkWords(t, remoteText(t, c.scene.watch().Report()), c.says, c.avoids) })
	}
}

func TestAnExporterThatSawTheStopBeginKnowsWhetherItPages(t *testing.T) {
	const consuming, stopped = lag.StateConsuming, lag.StateStopped
	type sweep struct {
		minute, waited time.Duration
		state          lag.GroupState
	}
	w, j := NewWatch(Options{Unending: true, StillAfter: time.Minute}), judge.New(judge.Options{})
	see := func(sweeps ...sweep) string {
		for _, s := range sweeps {
			v := aView(noon.Add(s.minute * time.Minute))
			row := group(v, "billing", "orders", 3, lag.Offset(100*(s.minute-s.waited)), s.state)
			row.HasUnread, row.WaitingFor = true, s.waited*time.Minute
			v.Groups[0].Duty, v.Groups[0].Familiarity = lag.DutyExpected, lag.Learned
			w.See(j.Next(v))
		}
		page := w.Report().Alerts[0]
		if page.MayBeFiring {
			return page.When() + ", but may already be firing"
		}
		return page.When()
	}
	if got := see(sweep{0, 0, consuming}, sweep{30, 0, consuming}, sweep{32, 2, stopped}); got != "due in 4 m" {
		t.Errorf("the first stop is %s", got)
	}
	// Prometheus has not resolved the first page yet.
	if got := see(sweep{40, 10, stopped}, sweep{41, 0, consuming}, sweep{42, 1, stopped}); got != "due in 5 m, but may already be firing" {
		t.Errorf("the second stop is %s", got)
	}
	if got := see(sweep{45, 4, stopped}); got != "due in 2 m" {
		t.Errorf("after the first page has resolved, the second stop is %s", got)
	}
}

func TestAPostponedAlertGivesItsReason(t *testing.T) {
	for _, reason := range []*delay.Reason{delay.KafkaFault, delay.MoreSpecific} {
		r := &Report{Alerts: []Alert{{Name: "KafkaGroupStopped", Group: "billing", State: string(alert.Superseded), DelayReason: reason.Why}}}
		checkWords(t, remoteText(t, r), []string{"KafkaGroupStopped, postponed", reason.Why}, nil)
	}
}

func TestAFaultThatStoppedNoClockIsReported(t *testing.T) {
	offline := &outage.Impairment{Availability: outage.NoLeader}
	offline.Topic = "orders"
	r := once(func(v *lag.View) {
		v.Outages.Fault = &outage.Fault{Partitions: []*outage.Impairment{offline}, Groups: []string{"billing"}}
	}).watch().Report()
	if r.Status != HeldBack || r.KafkaFault == nil || !slices.Equal(r.KafkaFault.Groups, []string{"billing"}) {
		t.Errorf("%s, with the fault %+v", r.Status, r.KafkaFault)
	}
}

func TestAnAlertThatIsTurnedOffIsNeitherFiringNorHealthy(t *testing.T) {
	report := states["lost-without-members"].alerting(alert.Options{OnlyTransactions: true}).report()
	says := []string{"UNKNOWN: KafkaGroupCommitsLost for billing may apply, but alerts.only_transactions turns it off", "exit 2"}
	checkWords(t, report, says, []string{"may be firing"})
}
