package e2e

import (
	"context"
	"errors"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/test/internal/coordinators"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/litmus"
	"github.com/lso-exporter/lso-exporter/test/witness"
)

// update rewrites the expected outputs: testdata/both and testdata/long from a
// real Kafka, and testdata/simulated from the simulator. Review the resulting
// diff.
var update = flag.Bool("update", false, "rewrite the texts with the outputs that were given")

// lookUpAfter is how long a partition must stall in a scenario before its
// blocker is looked up.
const lookUpAfter = 2 * time.Second

// texts returns the scenarios in a directory, by name.
func texts(t *testing.T, folder string) map[string]string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join("testdata", folder, "*.txt"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no texts in %s (%v)", folder, err)
	}
	all := map[string]string{}
	for _, p := range paths {
		b, err := os.ReadFile(p)
		if err != nil {
			t.Fatal(err)
		}
		all[strings.TrimSuffix(filepath.Base(p), ".txt")] = string(b)
	}
	return all
}

// play runs a scenario on a stage and reports every mismatched output.
func play(t *testing.T, folder, name, text string, s *stage, opts scenario.Options, write bool) {
	t.Helper()
	s.t = t
	story, err := scenario.Parse(name, text, s.verbs()...)
	if err != nil {
		t.Fatal(err)
	}
	result, err := story.Run(context.Background(), s.cluster, opts)
	if errors.Is(err, scenario.ErrNotOffered) {
		t.Skip("not run: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := result.Err(); err != nil {
		t.Error(err)
		if v := s.partial; v != nil {
			t.Logf("the last sweep that was not complete ended at %v and missed %v", v.Ended.Format("15:04:05.000"), v.Missed)
		}
	}
	if write {
		if err := os.WriteFile(filepath.Join("testdata", folder, name+".txt"), []byte(story.Update(result)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// Every scenario passes on the simulator, in process and on the simulated
// clock.
func TestOnSimulator(t *testing.T) {
	playOnSimulator(t, nil, "both", "long", "simulated")
}

// Scenarios that need neither transaction protocol 2 nor the new group types
// also pass on a cluster without them.
func TestOnOlderSimulator(t *testing.T) {
	kafka.Long(t)
	playOnSimulator(t, map[string]int16{
		"transaction.version": 0, "group.version": 0, "share.version": 0, "streams.version": 0, "eligible.leader.replicas.version": 0,
	}, "both", "long")
}

// The simulator loads a coordinator at once, and a real Kafka does not. Here it takes seconds, to
// find the steps that would fail by chance after a fault.
func TestWithSlowCoordinators(t *testing.T) {
	movesCoordinators := regexp.MustCompile(`(?m)^(start|resume|reassign) `)
	for _, folder := range []string{"both", "long"} {
		for name, text := range texts(t, folder) {
			if !movesCoordinators.MatchString(text) {
				continue
			}
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					s, opts := simulatedStage(t, name, text, nil)
					coordinators.Await(t, s.cluster, name)
					s.sim.Install(simbroker.DelayLoading{Loading: 5 * time.Second})
					play(t, folder, name, text, s, opts, false)
				})
			})
		}
	}
}

func playOnSimulator(t *testing.T, features map[string]int16, folders ...string) {
	for _, folder := range folders {
		all := texts(t, folder)
		for _, name := range slices.Sorted(maps.Keys(all)) {
			text := all[name]
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					s, opts := simulatedStage(t, name, text, features)
					play(t, folder, name, text, s, opts, *update && folder == "simulated")
				})
			})
		}
	}
}

// simulatedStage returns a simulated cluster configured for a scenario, with an
// exporter.
func simulatedStage(t *testing.T, name, text string, features map[string]int16) (*stage, scenario.Options) {
	t.Helper()
	brokers, properties := given(t, name, text)
	w := newWorldOf(t, brokers, properties, features)
	s := newStage()
	s.cluster, s.witness, s.sim = w, w.witness, w.sim
	s.restart = func() *exporter {
		e, _ := w.exporter(s.options, s.pages, s.seeds...)
		return e
	}
	s.exporter = s.restart()
	return s, scenario.Options{Given: w.properties}
}

// given returns the broker count and properties that a scenario needs.
func given(t *testing.T, name, text string) (brokers int, properties map[string]string) {
	t.Helper()
	story, err := scenario.Parse(name, text, newStage().verbs()...)
	if err != nil {
		t.Fatal(err)
	}
	properties = map[string]string{}
	for _, p := range story.Properties {
		properties[p.Name] = p.Value
	}
	return story.Brokers, properties
}

// The scenarios in testdata/both and testdata/long give the same samples on a
// real Kafka.
func TestOnKafka(t *testing.T) {
	version := kafka.Version(t)
	cluster := kafka.StartFor(t, kafka.Config{Version: version, Brokers: 3, Properties: litmus.Properties()})
	network, err := scenario.Dial(context.Background(), cluster.Bootstrap(), cluster)
	if err != nil {
		t.Fatal(err)
	}
	defer network.Close()
	// On a busy machine heartbeats are late, and sessions begin earlier.
	late := timing
	late.HeartbeatInterval = 2 * time.Second
	watched := witness.New(network.Brokers(), late, network.Now())
	for _, folder := range []string{"both", "long"} {
		all := texts(t, folder)
		for _, name := range slices.Sorted(maps.Keys(all)) {
			text := all[name]
			t.Run(name, func(t *testing.T) {
				if folder == "long" {
					kafka.Long(t)
				}
				s := newStage()
				s.cluster, s.witness, s.kafka = watched.Watch(network), watched, cluster
				coordinators.Await(t, s.cluster, name)
				s.restart = func() *exporter {
					seeds := cluster.Bootstrap()
					if s.seeds != nil {
						seeds = []string{seeds[s.seeds[0]-1]}
					}
					client, err := collector.NewKafka(kgo.SeedBrokers(seeds...))
					if err != nil {
						t.Fatal(err)
					}
					t.Cleanup(client.Close)
					e := newExporter(t, t.Name(), client, network.Now, s.options, s.pages)
					t.Cleanup(func() { e.judge(watched.Acts()) })
					return e
				}
				s.exporter = s.restart()
				play(t, folder, name, text, s, scenario.Options{Given: litmus.Properties()}, *update)
			})
		}
	}
}
