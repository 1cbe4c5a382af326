package catchup_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

const (
	colours    = "{name: billing, groups: billing-(blue|green), take_turns: true}"
	anyColour  = "{name: billing, groups: billing-.*, take_turns: true}"
	allOfThem  = "{name: billing, groups: billing-.*}"
	undecided  = "which groups of application billing have to catch up"
	joinedTime = 10 * time.Second
)

// waitFor waits for the application billing, which an entry declares.
func (s *site) waitFor(entry, flags string) outcome {
	return wait(s.Site, "--application billing "+flags, "--applications=["+entry+"]")
}

// start adds a member to a group. It reads nothing.
func (s *site) start(group string, topics ...string) *kgo.Client {
	return harness.Connect(s.T, s.Cluster, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topics...), kgo.DisableAutoCommit(), kgo.Balancers(kgo.RangeBalancer()))
}

// twoColours leaves blue caught up and green 10 offsets behind, both without members.
func (s *site) twoColours() {
	s.Produce("orders", 0, 10)
	s.Commit("billing-blue", "orders", 0, 10)
	s.Commit("billing-green", "orders", 0, 0)
}

func TestApplication(t *testing.T) {
	run(t, "each of its groups counts, and no other", func(s *site) {
		s.twoColours()
		s.Commit("mailer", "orders", 0, 0)
		s.waitFor(allOfThem, "--timeout 20s").exits(1, 20*time.Second, "billing-blue has caught up", "billing-green has not caught up")
		s.after(10*time.Second, func() { s.Commit("billing-green", "orders", 0, 10) })
		s.waitFor(allOfThem, "--output json").exits(0, 10*time.Second, `"group": "billing-green"`, `"application": "billing"`)
		s.waitFor(allOfThem, "--group mailer --timeout 20s").exits(1, 20*time.Second, "billing-green has caught up", "mailer has not caught up")
	})
	run(t, "an earlier entry keeps its groups", func(s *site) {
		s.twoColours()
		s.waitFor("{name: canary, groups: billing-green}, "+allOfThem, "").exits(0, 0, "billing-blue has caught up")
	})
	run(t, "a group can appear", func(s *site) {
		s.Produce("orders", 0, 10)
		s.waitFor(allOfThem, "--timeout 20s").exits(2, 20*time.Second, undecided, "No group matches")
		s.waitFor(allOfThem, "--timeout 5s --output json").exits(2, 5*time.Second, `"groups": []`, `"undecided_applications"`)
		s.after(10*time.Second, func() { s.Commit("billing-eu", "orders", 0, 10) })
		s.waitFor(allOfThem, "").exits(0, 10*time.Second, "billing-eu has caught up")
	})
	run(t, "a name needs an entry with groups", func(s *site) {
		for entry, want := range map[string]string{
			"{name: mailer, groups: mailer}":           `no entry of applications has the name "billing"`,
			"{name: billing, transactional_ids: tx-1}": "has no groups to wait for",
		} {
			if o := s.waitFor(entry, "").exits(2, 0); !strings.Contains(o.Stderr, want) {
				s.T.Errorf("%q is not in %s", want, o.Stderr)
			}
		}
	})
}

func TestTurns(t *testing.T) {
	for _, entry := range []string{colours, anyColour} {
		run(t, "only the group with members counts: "+entry, func(s *site) {
			s.twoColours()
			s.waitFor(entry, "--timeout 20s").exits(2, 20*time.Second, undecided, "None of its groups has members")
			blue := s.start("billing-blue", "orders")
			time.Sleep(joinedTime)
			if o := s.waitFor(entry, "--min-members 1").exits(0, 0, "billing-blue has caught up"); strings.Contains(o.Stdout, "green") {
				s.T.Errorf("the idle group is in\n%s", o.Stdout)
			}
			green := s.start("billing-green", "orders")
			time.Sleep(joinedTime)
			s.waitFor(entry, "--timeout 20s").exits(2, 20*time.Second, undecided, "billing-blue and billing-green have members on orders", "--group instead of --application")
			s.after(10*time.Second, blue.Close)
			s.waitFor(entry, "--timeout 30s").exits(2, 30*time.Second, "billing-green may be the old release")
			s.waitFor(entry, "--timeout 30s").exits(1, 30*time.Second, "billing-green has not caught up")
			s.commitAs(green, 0, 10)
			s.waitFor(entry, "").exits(0, 0, "billing-green has caught up")
		})
		run(t, "the next group can be new: "+entry, func(s *site) {
			s.Produce("orders", 0, 10)
			s.Commit("billing-blue", "orders", 0, 10)
			s.after(20*time.Second, func() {
				green := s.start("billing-green", "orders")
				time.Sleep(joinedTime)
				s.commitAs(green, 0, 10)
			})
			s.waitFor(entry, "").exits(0, 20*time.Second+joinedTime, "billing-green has caught up")
		})
	}
	run(t, "each topic needs a group with members", func(s *site) {
		s.twoColours()
		s.Create("refunds", harness.Everywhere(1))
		s.Commit("billing-green", "refunds", 0, 0)
		s.start("billing-blue", "orders")
		time.Sleep(joinedTime)
		s.waitFor(anyColour, "--timeout 20s").exits(2, 20*time.Second, "None of its groups with members reads refunds")
		s.waitFor(anyColour, "--topic orders").exits(0, 0, "billing-blue has caught up")
		s.start("billing-refunds", "refunds")
		time.Sleep(joinedTime)
		s.waitFor(anyColour, "").exits(0, 0, "billing-blue has caught up", "billing-refunds has caught up")
	})
}

// The group that cannot be seen may be the one whose turn it is.
func TestTurnNeedsEveryGroup(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, "Describe --group billing-blue", "Read --topic '*'")
		s.Connect(kgo.ConsumerGroup("billing-blue"), kgo.ConsumeTopics("shop.orders"), kgo.Balancers(kgo.RangeBalancer()))
		time.Sleep(joinedTime)
		billing := &site{Site: s.Site}
		billing.waitFor(colours, "--timeout 20s").exits(2, 20*time.Second, "The members of billing-green could not be read")
		s.Grant("Describe --group billing-green")
		billing.waitFor(colours, "").exits(0, 0, "billing-blue has caught up")
	})
	runWith(t, "a coordinator is down", map[string]string{"offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "3"}, func(s *site) {
		s.Commit("billing-blue", "orders", 0, 0)
		s.start("billing-blue", "orders")
		time.Sleep(joinedTime)
		coordinator := s.Admin.FindGroupCoordinators(s.T.Context(), "billing-blue")["billing-blue"].NodeID
		s.Must(s.Cluster.Stop(kafka.BrokerID(coordinator%3 + 1)))
		time.Sleep(30 * time.Second)
		wait(s.Site, "--group billing-blue").exits(0, 0)
		s.waitFor(anyColour, "--timeout 20s").exits(2, 20*time.Second, "Its groups could not all be listed")
	})
}

func TestTurnAfterAnOverlap(t *testing.T) {
	run(t, "either group may be the new one", func(s *site) {
		s.twoColours()
		s.start("billing-blue", "orders")
		green := s.start("billing-green", "orders")
		time.Sleep(joinedTime)
		s.after(20*time.Second, green.Close)
		s.waitFor(colours, "--timeout 1m").exits(2, time.Minute, "billing-blue may be the old release", "--group instead of --application")
	})
	// overlap lets green join while blue is behind. Both then catch up, and one of them stops.
	overlap := func(s *site, stopped string) {
		s.Produce("orders", 0, 10)
		s.Commit("billing-blue", "orders", 0, 0)
		members := map[string]*kgo.Client{"blue": s.start("billing-blue", "orders")}
		time.Sleep(joinedTime)
		s.after(10*time.Second, func() {
			members["green"] = s.start("billing-green", "orders")
			time.Sleep(joinedTime)
			s.commitAs(members["blue"], 0, 10)
			s.commitAs(members["green"], 0, 10)
			members[stopped].Close()
		})
	}
	run(t, "the group that joined crashes", func(s *site) {
		overlap(s, "green")
		s.waitFor(anyColour, "--timeout 1m").exits(2, time.Minute, "billing-green started after billing-blue on orders, but has no members now")
	})
	run(t, "the group that joined stays", func(s *site) {
		overlap(s, "blue")
		s.waitFor(anyColour, "").exits(0, 10*time.Second+joinedTime, "billing-green has caught up")
	})
}

func TestAnOpenPatternNeedsAnACLOnItsPrefix(t *testing.T) {
	const prefixed = `{name: billing, groups: billing\..*}`
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSecured(t, "Describe --group billing.blue", "Read --topic '*'")
		for _, group := range []string{"billing.blue", "billing.green"} {
			s.Connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics("shop.orders"), kgo.Balancers(kgo.RangeBalancer()))
		}
		time.Sleep(joinedTime)
		billing := &site{Site: s.Site}
		for _, entry := range []string{`{name: billing, groups: billing\..*, take_turns: true}`, prefixed, "{name: billing, groups: .*(blue|green)}"} {
			billing.waitFor(entry, "--timeout 20s").exits(2, 20*time.Second, "An ACL may hide some of its groups")
		}
		s.Grant("Describe --group billing.")
		billing.waitFor(prefixed, "").exits(0, 0, "billing.blue has caught up", "billing.green has caught up")
	})
}
