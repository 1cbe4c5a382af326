package collector

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	simkafka "github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Two of five brokers are network-partitioned together and are the first two
// asked for Metadata. They agree on the leader, but the others disagree and are
// consulted before a hanging verdict. The next sweep starts with one of the
// others.
func TestBrokersPartitionedTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 5)
		stale(sim, 2)
		s := NewSweeper(sim, Options{Serial: true, LookUpAfter: time.Nanosecond})
		tracker := tracker.New(lag.Settings{Period: 10 * time.Second})
		s.advisor = tracker
		for n := range 6 {
			sample := s.Sweep(t.Context())
			want := map[int]string{0: "unknown not_yet_confirmed y", 1: "unknown leader_changed y"}[n]
			if want == "" {
				want = "-"
			}
			if got := blocker(tracker.Observe(sample), "orders", 0); got != want {
				t.Errorf("sweep %d: %s, want %s", n, got, want)
			}
			calls := sim.take()
			if requested, want := count(calls)["Metadata"], map[int]int{0: 1, 1: 1 + 5}[n]; n < 2 && requested != want {
				t.Errorf("sweep %d: Metadata was requested %d times, want %d", n, requested, want)
			}
			if p := partition(t, sample, "orders", 0); n > 1 && p.Leader != 3 {
				t.Errorf("sweep %d: led by %d", n, p.Leader)
			}
		}
	})
}

// namesTopics distinguishes a confirmation from the sweep's first Metadata request.
func namesTopics(req kmsg.Request) bool {
	r, ok := req.(*kmsg.MetadataRequest)
	return ok && r.Topics != nil
}

// silent makes brokers refuse the connection for a confirmation.
func silent(brokers ...int32) func(*watch) {
	return func(w *watch) {
		w.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
			if namesTopics(req) && slices.Contains(brokers, broker) {
				return nil, errRefused
			}
			return nil, nil
		}
	}
}

// A verdict needs a majority of brokers to confirm the leader and coordinator.
// They are asked once, in the sweep that would give the verdict.
func TestConfirmation(t *testing.T) {
	editTopic := func(name string, brokers []int32, change func(*kmsg.MetadataResponseTopic)) func(*watch) {
		return func(w *watch) {
			override(w.cluster, func(broker int32, req kmsg.Request, r *kmsg.MetadataResponse) {
				for i, topic := range r.Topics {
					if namesTopics(req) && slices.Contains(brokers, broker) && *topic.Topic == name {
						change(&r.Topics[i])
					}
				}
			})
		}
	}
	// reports makes brokers report a different leader epoch, and adds idChange to the topic ID.
	reports := func(name string, number, epoch int32, idChange byte, brokers ...int32) func(*watch) {
		return editTopic(name, brokers, func(topic *kmsg.MetadataResponseTopic) {
			topic.TopicID[15] += idChange
			for i, p := range topic.Partitions {
				if p.Partition == number {
					topic.Partitions[i].LeaderEpoch = epoch
				}
			}
		})
	}
	// leads removes the epochs, and makes some brokers report broker 4 as leader.
	leads := func(brokers ...int32) func(*watch) {
		return func(w *watch) {
			reports("orders", 0, -1, 0, w.brokers...)(w)
			editTopic("orders", brokers, func(topic *kmsg.MetadataResponseTopic) {
				for i := range topic.Partitions {
					topic.Partitions[i].Leader = 4
				}
			})(w)
		}
	}
	for _, c := range []struct {
		reason string
		lost   bool // no coordinator knows the transaction; else one contradicts
		fault  func(*watch)
		want   string
	}{
		{"all agree", false, silent(), "hanging none x"},
		{"three of four respond", false, silent(4), "hanging none x"},
		{"two of four respond", false, silent(3, 4), "unknown not_yet_confirmed x"},
		{"one knows a newer leader", false, reports("orders", 0, 1, 0, 4), "unknown leader_changed x"},
		{"one knows a newer leader of another partition", false, reports("orders", 1, 1, 0, 4), "hanging none x"},
		{"one is behind", false, reports("orders", 0, -2, 0, 4), "hanging none x"},
		{"one knows a topic of that name that was deleted", false, reports("orders", 0, 7, 99, 4), "hanging none x"},
		{"two know a topic of that name that was deleted", false, reports("orders", 0, 7, 99, 2, 4), "unknown not_yet_confirmed x"},
		{"one knows a newer coordinator", false, reports(kafka.TransactionStateTopic, partitionOfX, 1, 0, 4), "unknown coordinator_unavailable x"},
		{"one knows a newer coordinator of other ids", false, reports(kafka.TransactionStateTopic, (partitionOfX+1)%4, 1, 0, 4), "hanging none x"},
		{"no broker reports epochs", false, leads(), "hanging none x"},
		{"no broker reports epochs, and one reports another leader", false, leads(4), "unknown leader_changed x"},
		{"no coordinator knows it, and all brokers agree", true, silent(), "ownerless none"},
		{"no coordinator knows it, and two of four brokers respond", true, silent(3, 4), "unknown not_yet_confirmed"},
		{"no coordinator knows it, and one broker reports a newer coordinator", true, reports(kafka.TransactionStateTopic, (partitionOfX+1)%4, 1, 0, 4), "unknown coordinator_unavailable"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			w := newWatch(t, 4, Options{})
			x := w.hangingTransaction("x", w.calm("orders", 3), 0)
			if c.lost {
				x.forget()
			}
			c.fault(w)
			requested, refuse := 0, w.before
			w.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
				if namesTopics(req) {
					requested++
				}
				if refuse != nil {
					return refuse(broker, req)
				}
				return nil, nil
			}
			w.sweep()
			if requested != 0 {
				t.Errorf("the first sweep asked %d brokers", requested)
			}
			if got := blocker(w.sweep(), "orders", 0); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
			if requested != 4 {
				t.Errorf("the second sweep asked %d brokers", requested)
			}
			if before := requested; c.want == "hanging none x" {
				w.sweep()
				if requested != before {
					t.Errorf("the third sweep asked %d brokers", requested-before)
				}
			}
		})
	}
}

// A network-partitioned broker may list too few brokers. The majority is based
// on the longest broker list in any response.
func TestConfirmationCountsBrokersThatTheSweepDoesNotList(t *testing.T) {
	for _, c := range []struct {
		reason string
		silent int32
		want   string
	}{
		{"three of four agree", 0, "hanging none x"},
		{"two of the three that are listed agree, and there are four", 3, "unknown not_yet_confirmed x"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			w := newWatch(t, 4, Options{})
			w.hangingTransaction("x", w.calm("orders", 3), 0)
			silent(c.silent)(w)
			override(w.cluster, func(_ int32, req kmsg.Request, r *kmsg.MetadataResponse) {
				if !namesTopics(req) {
					r.Brokers = r.Brokers[:3]
				}
			})
			w.sweep()
			if got := blocker(w.sweep(), "orders", 0); got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

// partitionOfX is the partition (of four) of __transaction_state that stores ID x.
const partitionOfX = int32('x' % 4)

// Without Describe on __transaction_state, the current coordinator of an ID is
// unknown. Two competing coordinators are both distrusted, and so is a single
// one while another broker is unresponsive.
func TestCompetingCoordinators(t *testing.T) {
	for _, c := range []struct {
		reason string
		rival  bool
		silent bool
		want   string
	}{
		{"one lists the id", false, false, "hanging none x"},
		{"two list the id", true, false, "unknown coordinator_unavailable x"},
		{"one does not respond", false, true, "unknown coordinator_unavailable x"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			w := newWatch(t, 3, Options{})
			w.hide(onTopics, kafka.TransactionStateTopic)
			w.hangingTransaction("x", w.calm("orders", 3), 0)
			if c.rival {
				w.before = func(broker int32, req kmsg.Request) (kmsg.Response, error) {
					if broker == 3 && req.Key() == kmsg.ListTransactions.Int16() {
						return w.Request(t.Context(), 2, req)
					}
					return nil, nil
				}
			}
			if c.silent {
				w.failCoordinator(3, simkafka.ErrCoordinatorNotAvailable)
			}
			w.sweep()
			if got := blocker(w.sweep(), "orders", 0); got != c.want {
				t.Errorf("%s, want %s", got, fmt.Sprint(c.want))
			}
		})
	}
}
