package diagnose

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/lag"
)

// backdated is a scene of a group whose next record arrived two minutes ago with an older
// timestamp. The topic keeps records for an hour.
func backdated(by time.Duration) scene {
	return stood(func(v *lag.View) {
		group(v, "billing", "orders", 3, 9123, lag.StateStopped).LSOLagFor = lag.KnownInt(2 * time.Minute)
		v.Retention = map[string]lag.Retention{"orders": {
			Read: true, Deletes: true, Time: lag.KnownInt(time.Hour),
			Stamps: map[int32][]lag.Stamp{3: {{Offset: 9123, Timestamp: lag.KnownInt(noon.Add(-by).UnixMilli())}}},
		}}
	})
}

// hangOn is a scene of a stopped group and a hanging transaction on another topic.
func hangOn(topic string) scene {
	return stood(func(v *lag.View) {
		v.Topics[3].Name = topic // still the last by name
		held(v, topic, 1, blocker(lag.Hanging, lag.CompleteCommit, time.Hour))
		group(v, "shipping", "orders", 3, 9123, lag.StateStopped)
	})
}

func TestAdviceSuitsTheCause(t *testing.T) {
	for name, c := range map[string]struct {
		scene        scene
		says, avoids []string
	}{
		"a re-created topic is read from its start": {
			scene: scene{sweeps: []time.Duration{2 * time.Second, 0}, change: func(v *lag.View, n int) {
				v.Topics[2].ID = lag.TopicID{byte(1 + n)}
				group(v, "billing", "orders", 3, 10600, lag.StateAhead)
			}},
			says:   []string{"The topic was deleted and created again.", "--group billing --topic orders:3 --to-earliest --dry-run"},
			avoids: []string{"--to-latest"},
		},
		"a stop names a hang on the group's changelog": {
			scene: hangOn("shipping-counts-changelog"),
			says:  []string{"a transaction hangs on shipping-counts-changelog-1"},
		},
		"a stop ignores the changelog of another application": {
			scene:  hangOn("search-counts-changelog"),
			says:   []string{"Group shipping on orders-3 is stopped"},
			avoids: []string{"There is a hanging"},
		},
		"a streams group's offsets are restored with its own tool": {
			scene: scene{sweeps: []time.Duration{10 * time.Second, 0}, change: func(v *lag.View, n int) {
				group(v, "billing", "orders", 3, 9123, lag.StateConsuming)
				v.Groups[0].Type, v.Groups[0].Duty = lag.StreamsGroup, lag.DutyExpected
				if n > 0 {
					v.Groups[0].Topics = nil
				}
			}},
			says:   []string{"kafka-streams-groups.sh", "--reset-offsets --group billing --input-topic orders:3 --to-offset 9123"},
			avoids: []string{"kafka-consumer-groups.sh"},
		},
		"a streams group's expiring offsets are saved with its own tool": {
			scene: stood(func(v *lag.View) {
				group(v, "billing", "orders", 3, 9123, lag.StateStopped)
				g := &v.Groups[0]
				g.Type, g.ProtocolType, g.Duty = lag.StreamsGroup, "streams", lag.DutyExpected
				g.Members, g.EmptyFor = lag.KnownInt(0), 55*time.Minute
				g.Topics[0].Partitions[0].UnchangedFor = g.EmptyFor
				v.Retention = map[string]lag.Retention{"orders": {Read: true, Offsets: lag.KnownInt(time.Hour)}}
			}),
			says:   []string{"kafka-streams-groups.sh", "--describe --group billing --offsets"},
			avoids: []string{"kafka-consumer-groups.sh"},
		},
		"removed offsets can be restored": {
			scene: scene{sweeps: []time.Duration{10 * time.Second, 0}, change: func(v *lag.View, n int) {
				if n == 0 {
					group(v, "billing", "orders", 3, 9123, lag.StateConsuming)
					v.Groups[0].Duty = lag.DutyExpected
				}
			}},
			says: []string{"It had committed 9123 on partition 3.", "--reset-offsets --group billing --topic orders:3 --to-offset 9123 --execute"},
		},
		"a longer retention keeps slightly old timestamps": {
			scene: backdated(58 * time.Minute),
			says:  []string{advice.FixTimestamps, "--add-config retention.ms=7200000"},
		},
		"no retention is offered for very old timestamps": {
			scene:  backdated(30 * 24 * time.Hour),
			says:   []string{advice.FixTimestamps, "Doubling the retention would not keep it."},
			avoids: []string{"kafka-configs.sh"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			checkWords(t, c.scene.report(), c.says, c.avoids)
		})
	}
}

func TestEachTypeOfGroupHasItsOwnTool(t *testing.T) {
	for kind, want := range map[lag.GroupType][2]string{
		lag.Classic:      {"kafka-consumer-groups.sh", " --topic orders"},
		lag.StreamsGroup: {"kafka-streams-groups.sh", " --input-topic orders"},
		lag.ShareGroup:   {"kafka-share-groups.sh", " --topic orders"},
	} {
		commands := stood(func(v *lag.View) {
			group(v, "billing", "orders", 3, 10600, lag.StateAhead)
			v.Groups[0].Type = kind
		}).watch().Report().Groups[0].Commands
		if len(commands) == 0 || !strings.HasPrefix(commands[0], want[0]) || !strings.Contains(commands[0], want[1]) {
			t.Errorf("%s: %q", kind, commands)
		}
	}
}

func TestALagOfAbortedRecordsNeedsNoMoreMembers(t *testing.T) {
	for transactional, advised := range map[bool]bool{false: true, true: false} {
		f := stood(func(v *lag.View) {
			group(v, "billing", "orders", 3, 9000, lag.StateConsuming)
			v.Groups[0].Topics[0].Partitions[0].LSOLagFor = lag.KnownInt(2 * time.Minute)
			for i := range v.Topics {
				for k := range v.Topics[i].Partitions {
					if transactional {
						v.Topics[i].Partitions[k].BelowFor = time.Minute
					}
				}
			}
		}).watch().Report().Groups[0]
		if f.Kind != KindSlow || strings.Contains(strings.Join(f.Remedy, " "), "Speed up") != advised {
			t.Errorf("transactional %t: %s, %q", transactional, f.Kind, f.Remedy)
		}
	}
}
