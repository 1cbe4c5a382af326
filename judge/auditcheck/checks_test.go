package auditcheck

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// soundSample returns a sample of a three-broker cluster that passes every
// check.
func soundSample() *lag.AuditSample {
	s := &lag.AuditSample{
		Features: lag.Known(map[string]int16{"transaction.version": 2, "group.version": 1}),
		Topics: []lag.AuditedTopic{
			{Name: "__consumer_offsets", Internal: true, MinInSync: lag.KnownInt(2), Unclean: lag.Known(false)},
			{Name: "__transaction_state", Internal: true, Compaction: lag.Known(lag.Compaction{MinLag: 72 * time.Hour}), MinInSync: lag.KnownInt(2), Unclean: lag.Known(false)},
			{Name: "orders", MinInSync: lag.KnownInt(2), Unclean: lag.Known(false)},
		},
	}
	for id := range lag.BrokerID(3) {
		s.Brokers = append(s.Brokers, lag.AuditedBroker{
			ID: id + 1, MaxTransactionTimeout: lag.KnownInt(15 * time.Minute), Verification: lag.Known(true),
		})
	}
	for i := range s.Topics {
		for n := range int32(2) {
			s.Topics[i].Partitions = append(s.Topics[i].Partitions, lag.AuditedPartition{Number: n, Leader: lag.BrokerID(n + 1), Replicas: 3})
		}
	}
	return s
}

// line formats a check as one line.
func line(c lag.Check) string {
	text := fmt.Sprintf("%s: %s %q", c.Name, c.Result, c.Value)
	if len(c.Subjects) > 0 {
		text += fmt.Sprintf(" %q", c.Subjects)
	}
	if c.Unchecked > 0 {
		text += fmt.Sprintf(" (%d unchecked: %s)", c.Unchecked, c.Gap)
	}
	return text
}

// Each case changes one property of a sound cluster and lists the checks that
// must report it. All other checks must pass.
func TestAudit(t *testing.T) {
	const offsets, state, orders = 0, 1, 2
	tests := []struct {
		reason string
		change func(*lag.AuditSample)
		want   []string
	}{
		{"a sound cluster", func(*lag.AuditSample) {}, nil},
		{"one partition of __transaction_state has two replicas", func(s *lag.AuditSample) { s.Topics[state].Partitions[1].Replicas = 2 },
			[]string{`transaction_state_replication_factor: weak "2"`}},
		{"one broker holds all of __consumer_offsets", func(s *lag.AuditSample) {
			for i := range s.Topics[offsets].Partitions {
				s.Topics[offsets].Partitions[i].Replicas = 1
			}
		}, []string{`consumer_offsets_replication_factor: weak "1"`}},
		{"one replica acknowledges a transaction's state", func(s *lag.AuditSample) { s.Topics[state].MinInSync = lag.KnownInt(1) },
			[]string{`transaction_state_min_insync_replicas: weak "1"`}},
		{"one replica acknowledges a commit", func(s *lag.AuditSample) { s.Topics[offsets].MinInSync = lag.KnownInt(1) },
			[]string{`consumer_offsets_min_insync_replicas: weak "1"`}},
		{"a coordinator's partition has no leader", func(s *lag.AuditSample) {
			s.Topics[state].Partitions[1].Leader = lag.NoBroker
			s.Topics[offsets].Partitions[0].Leader = lag.NoBroker
		}, []string{`coordinators_without_leader: weak "2" ["__transaction_state-1" "__consumer_offsets-0"]`}},
		{"a topic of transactions needs one replica only", func(s *lag.AuditSample) {
			s.Topics[orders].MinInSync = lag.KnownInt(1)
			s.Topics[orders].Partitions[0].Transactional = lag.Known(true)
			s.Topics[orders].Partitions[1].Transactional = lag.Known(false)
		}, []string{`fragile_transactional_partitions: weak "1" ["orders: 1 partition with min.insync.replicas=1"]`}},
		{"a topic of transactions has one replica", func(s *lag.AuditSample) {
			for i := range s.Topics[orders].Partitions {
				s.Topics[orders].Partitions[i].Replicas = 1
				s.Topics[orders].Partitions[i].Transactional = lag.Known(true)
			}
		}, []string{`fragile_transactional_partitions: weak "2" ["orders: 2 partitions with a single replica"]`}},
		{"no transaction writes to a topic with one replica", func(s *lag.AuditSample) {
			for i := range s.Topics[orders].Partitions {
				s.Topics[orders].Partitions[i].Replicas = 1
				s.Topics[orders].Partitions[i].Transactional = lag.Known(false)
			}
		}, nil},
		{"the producers of a single-replica topic are not visible", func(s *lag.AuditSample) {
			for i := range s.Topics[orders].Partitions {
				s.Topics[orders].Partitions[i].Replicas = 1
				s.Topics[orders].Partitions[i].Gap = lag.GapNoReadOnTopic
			}
		}, []string{`fragile_transactional_partitions: not_checked "" (2 unchecked: no_read_on_topic)`}},
		{"weak takes precedence over unknown", func(s *lag.AuditSample) {
			s.Topics[orders].MinInSync = lag.KnownInt(1)
			s.Topics[orders].Partitions[0].Transactional = lag.Known(true)
			s.Topics[orders].Partitions[1].Gap = lag.GapNoLeader
		}, []string{`fragile_transactional_partitions: weak "1" ["orders: 1 partition with min.insync.replicas=1"] (1 unchecked: no_leader)`}},
		{"a topic may elect an unclean leader", func(s *lag.AuditSample) { s.Topics[orders].Unclean = lag.Known(true) },
			[]string{`unclean_leader_election: weak "1" ["orders"]`}},
		{"proof lasts for a day", func(s *lag.AuditSample) {
			s.Topics[state].Compaction = lag.Known(lag.Compaction{MinLag: 24 * time.Hour})
		},
			[]string{`transaction_proof_retention: weak "86400000"`}},
		{"no compaction settings", func(s *lag.AuditSample) { s.Topics[state].Compaction = lag.Optional[lag.Compaction]{} },
			[]string{`transaction_proof_retention: not_checked "" (1 unchecked: api_missing)`}},
		{"one broker allows long timeouts", func(s *lag.AuditSample) { s.Brokers[1].MaxTransactionTimeout = lag.KnownInt(time.Hour) },
			[]string{`transaction_max_timeout: weak "3600000"`}},
		{"one broker does not verify", func(s *lag.AuditSample) { s.Brokers[2].Verification = lag.Known(false) },
			[]string{`transaction_partition_verification: weak "1" ["broker 3"]`}},
		{"brokers before verification was invented", func(s *lag.AuditSample) {
			for i := range s.Brokers {
				s.Brokers[i].Verification = lag.Optional[bool]{}
			}
		}, []string{`transaction_partition_verification: not_checked "" (3 unchecked: api_missing)`}},
		{"the first part of KIP-890 only", func(s *lag.AuditSample) {
			s.Features = lag.Known(map[string]int16{"transaction.version": 1, "group.version": 1})
		},
			[]string{`transaction_version: weak "1"`}},
		{"features that are not finalized", func(s *lag.AuditSample) { s.Features = lag.Known(map[string]int16{}) },
			[]string{`transaction_version: weak "0"`, `group_version: weak "0"`}},
		{"features that could not be read", func(s *lag.AuditSample) {
			s.Features, s.FeaturesGap = lag.Optional[map[string]int16]{}, lag.GapUnreachable
		}, []string{`transaction_version: not_checked "" (1 unchecked: unreachable)`, `group_version: not_checked "" (1 unchecked: unreachable)`}},
		{"no DESCRIBE_CONFIGS", func(s *lag.AuditSample) {
			for i := range s.Brokers {
				s.Brokers[i] = lag.AuditedBroker{ID: s.Brokers[i].ID, Gap: lag.GapNoDescribeConfigsOnCluster}
			}
			for i := range s.Topics {
				t := &s.Topics[i]
				t.MinInSync, t.Unclean, t.ConfigGap = lag.OptionalInt[int]{}, lag.Optional[bool]{}, lag.GapNoDescribeConfigsOnTopic
			}
		}, []string{
			`transaction_state_min_insync_replicas: not_checked "" (1 unchecked: no_describe_configs_on_topic)`,
			`consumer_offsets_min_insync_replicas: not_checked "" (1 unchecked: no_describe_configs_on_topic)`,
			`fragile_transactional_partitions: not_checked "" (2 unchecked: no_describe_configs_on_topic)`,
			`unclean_leader_election: not_checked "" (3 unchecked: no_describe_configs_on_topic)`,
			`transaction_max_timeout: not_checked "" (3 unchecked: no_describe_configs_on_cluster)`,
			`transaction_partition_verification: not_checked "" (3 unchecked: no_describe_configs_on_cluster)`,
		}},
		{"topics that are not listed", func(s *lag.AuditSample) { s.Topics = s.Topics[orders:] }, []string{
			`transaction_state_replication_factor: not_checked "" (1 unchecked: not_listed)`,
			`transaction_state_min_insync_replicas: not_checked "" (1 unchecked: not_listed)`,
			`consumer_offsets_replication_factor: not_checked "" (1 unchecked: not_listed)`,
			`consumer_offsets_min_insync_replicas: not_checked "" (1 unchecked: not_listed)`,
			`coordinators_without_leader: not_checked "" (2 unchecked: not_listed)`,
			`transaction_proof_retention: not_checked "" (1 unchecked: not_listed)`,
		}},
	}
	for _, test := range tests {
		t.Run(test.reason, func(t *testing.T) {
			s := soundSample()
			test.change(s)
			audit := WithGroups(Judge(s), &lag.View{})
			var got []string
			var names []lag.CheckName
			for _, c := range audit.Checks {
				names = append(names, c.Name)
				if c.Result != lag.Good {
					got = append(got, line(c))
				}
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("got\n  %s\nwant\n  %s", strings.Join(got, "\n  "), strings.Join(test.want, "\n  "))
			}
			if !slices.Equal(names, lag.CheckNames()) {
				t.Errorf("checks %v, want %v", names, lag.CheckNames())
			}
		})
	}
}

// An audit that read nothing runs no checks and reports why.
func TestAuditThatFailed(t *testing.T) {
	a := Judge(&lag.AuditSample{Failure: "connection refused"})
	if len(a.Checks) > 0 || a.Failure != "connection refused" {
		t.Errorf("got %+v", a)
	}
}

func TestAuditOfGroups(t *testing.T) {
	topics := []lag.GroupTopicView{{Topic: "logs"}, {Topic: "orders", ReadUncommitted: true}}
	harmless := []lag.GroupView{{Name: "declared", ReadUncommitted: true, Topics: topics}, {Name: "isolated", Topics: topics[:1]}}
	for want, view := range map[string]*lag.View{
		`good "0"`:                      {Groups: harmless},
		`weak "1" ["billing (orders)"]`: {Groups: []lag.GroupView{{Name: "billing", Topics: topics}}},
		`not_checked "" (1 unchecked: groups_not_read)`: {Groups: harmless, Coverage: lag.Coverage{Shard: "shard 0 of 2"}},
	} {
		checks := WithGroups(Judge(soundSample()), view).Checks
		if got := line(checks[len(checks)-1]); got != "undeclared_read_uncommitted_groups: "+want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
