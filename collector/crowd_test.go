package collector

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/txn"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
)

// producerCounter counts the partitions in DescribeProducers requests.
type producerCounter struct {
	*cluster
	partitions int
}

func (c *producerCounter) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if r, describes := req.(*kmsg.DescribeProducersRequest); describes {
		for _, topic := range r.Topics {
			c.partitions += len(topic.Partitions)
		}
	}
	return c.cluster.Request(ctx, broker, req)
}

// crowded returns a watch of one broker, with a topic "busy" whose partitions are all in one
// open transaction. Its application is declared to take the given time.
// With many partitions, call it under synctest: on a slow machine, a sweep would otherwise run out of time.
func crowded(t *testing.T, partitions int, usual time.Duration) (*watch, *producerCounter) {
	w := newWatch(t, 1, Options{})
	counter := &producerCounter{cluster: w.cluster}
	w.sweeper = NewSweeper(counter, Options{Serial: true, Now: func() time.Time { return w.now }})
	w.tracker = tracker.New(lag.Settings{Period: 10 * time.Second, Policy: lag.Policy{DurationOfID: func(string) time.Duration { return usual }}})
	w.sweeper.follow(w.tracker)
	if partitions == 0 {
		return w, counter
	}
	busy := w.emptyTopic("busy", partitions)
	w.producer("sink", time.Hour).add(busy).write(busy)
	return w, counter
}

func TestOrdinaryTransactionsAreDescribedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions = 3 * txn.MaxLookups
		w, described := crowded(t, partitions, 10*time.Minute)
		for range 5 {
			v := w.sweep()
			if got := blocker(v, "busy", partitions-1); got != "ongoing none sink" || len(v.Missed) > 0 {
				t.Fatalf("the last partition is %s, missed %v", got, v.Missed)
			}
		}
		if described.partitions != partitions {
			t.Errorf("%d partitions were described in five sweeps, want each of %d once", described.partitions, partitions)
		}
	})
}

// Every partition keeps its verdict. Its number of open transactions is unknown until its turn.
func TestPartitionsInTroubleAreDescribedInTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions = 2 * txn.MaxLookups
		w, _ := crowded(t, partitions, 0)
		w.sweep()
		counted := make(map[int32]int)
		for range 4 {
			v := w.sweep()
			for _, p := range v.Topics[1].Partitions {
				if p.Blocker.Verdict != lag.OngoingTransaction || len(v.Missed) > 0 {
					t.Fatalf("partition %d is %s, missed %v", p.Number, p.Blocker.Verdict, v.Missed)
				}
				if p.Blocker.OpenTransactions.IsKnown() {
					counted[p.Number]++
				}
			}
		}
		for n := range int32(partitions) {
			if counted[n] != 2 {
				t.Fatalf("partition %d was described in %d of four sweeps, want 2", n, counted[n])
			}
		}
	})
}

// The hanging transaction lies beneath a live one, whose coordinator lists the partition too.
func TestHangIsFoundAsQuicklyInACrowd(t *testing.T) {
	for _, ordinary := range []int{0, matrix.Choose(2_000, 10_000)} {
		t.Run(fmt.Sprint(ordinary, " ordinary partitions"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, _ := crowded(t, ordinary, 10*time.Minute)
				orders := w.calm("orders", 1)
				w.sweep()
				w.hangingTransaction("zombie", orders, 0)
				w.transaction("live", orders, 0)
				for _, want := range []string{"-", "unknown not_yet_confirmed zombie", "hanging none zombie"} {
					if got := blocker(w.sweep(), "orders", 0); got != want {
						t.Fatalf("%s, want %s", got, want)
					}
				}
			})
		})
	}
}

// The coordinator's response is never cached.
func TestOrdinaryTransactionThatLosesItsMarkerHangs(t *testing.T) {
	w, _ := crowded(t, 1, 10*time.Minute)
	w.sweep()
	w.sweep()
	w.loseMarkers()
	for _, want := range []string{"unknown not_yet_confirmed sink", "hanging none sink"} {
		if got := blocker(w.sweep(), "busy", 0); got != want {
			t.Fatalf("%s, want %s", got, want)
		}
	}
}

func TestOwnerlessIsProvenBeyondTheBudget(t *testing.T) {
	w, x := pinned(t, Options{})
	x.forget()
	for i, broker := range w.brokers {
		w.group(fmt.Sprint("c", i), broker).commit("orders", 1, 3)
		w.emptyGroup(fmt.Sprint("m", i), broker).joinConsumer("m0")
	}
	unlisted := w.group("unlisted", 1).commit("orders", 1, 3)
	w.sweep()
	unlisted.unlist() // its lookup takes the last request in every sweep
	w.sweep()
	if got := blocker(w.sweep(), "orders", 0); got != "ownerless none" {
		t.Errorf("%s, want ownerless", got)
	}
}
