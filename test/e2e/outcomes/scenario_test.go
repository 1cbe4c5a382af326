package outcomes

import (
	"os"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
)

// play runs a scenario from testdata and lets a minute pass.
func play(t *testing.T, name string) *world {
	w := &world{t: t, beforeRequest: func() {}}
	text, err := os.ReadFile("testdata/" + name + ".txt")
	w.must(err)
	story, err := scenario.Parse(name, string(text))
	w.must(err)
	config, err := simulated.Config(story)
	w.must(err)
	config.Brokers, config.Seed, config.Clock = 3, 1, simbroker.Simulated(time.Unix(1_800_000_000, 0))
	w.sim, err = simbroker.Start(config)
	w.must(err)
	t.Cleanup(func() { w.must(w.sim.Close()) })
	result, err := story.Run(t.Context(), simulated.New(w.sim), scenario.Options{})
	w.must(err)
	w.must(result.Err())
	w.sim.Advance(time.Minute)
	return w
}

func TestScenarioOutcomes(t *testing.T) {
	for name, want := range map[string]lag.Outcome{
		"failed-commit-then-abort": lag.OutcomeAborted,
		"upgrade-within-an-epoch":  lag.OutcomeUnknown,
	} {
		t.Run(name, func(t *testing.T) {
			if got := play(t, name).diagnose(); got.Outcome != want || got.Merged {
				t.Errorf("outcome %s (merged %t), want %s: %q", got.Outcome, got.Merged, want, got.Evidence)
			}
		})
	}
}
