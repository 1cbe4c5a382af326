package alertoracle

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
)

const (
	length         = 2 * time.Hour
	sweepInterval  = 10 * time.Second
	scrapeInterval = 30 * time.Second
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// history is a world whose workloads and exporters follow from a seed. Its standalone exporter and
// its sidecars are two clusters to Prometheus.
type history struct {
	*world
	config    config.Config
	seed      int
	random    *rand.Rand
	gaps      float64 // share of sweeps with a failed request
	pipelines []*pipeline
	job       *job // nil for none
	readers   []*reader
	restarts  []time.Duration

	sweeps, incomplete int
}

// newHistory returns a history without workloads. stream selects one of the seed's random sequences.
func newHistory(t *testing.T, tick time.Duration, seed int, stream uint64) *history {
	return &history{world: newWorld(t, layout{}, tick), config: settings(t), seed: seed, random: rand.New(rand.NewPCG(uint64(seed), stream))}
}

func (h *history) cluster(sidecars bool) string {
	if sidecars {
		return fmt.Sprint("sidecars-", h.seed)
	}
	return fmt.Sprint("standalone-", h.seed)
}

func (h *history) String() string {
	text := fmt.Sprintf("seed %d: restarts at %v, %d of %d sweeps incomplete", h.seed, h.restarts, h.incomplete, h.sweeps)
	for _, p := range h.pipelines {
		text += "\n  " + p.String()
	}
	if h.job != nil {
		text += "\n  " + h.job.String()
	}
	for _, r := range h.readers {
		text += "\n  " + r.String()
	}
	return text
}

// settings loads a configuration from environment variables without their prefix.
func settings(t *testing.T, variables ...string) config.Config {
	variables = slices.Clone(variables)
	for i := range variables {
		variables[i] = "LSO_EXPORTER_" + variables[i]
	}
	loaded, err := config.Load(config.Sources{Environment: variables, Offline: true})
	if err != nil {
		t.Fatal(err)
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// run runs the history of a seed and stores its scrapes.
func run(t *testing.T, seed int, db *database) *history {
	h := newHistory(t, time.Second, seed, 0)
	h.config = settings(t, declarations...)
	var exporters []*exporter
	var up, down time.Duration // when the exporters start and end
	h.absent = func() bool { return exporters == nil }
	h.each(func() {
		switch h.now {
		case up:
			exporters = []*exporter{h.newExporter(""), h.newExporter(pod(0)), h.newExporter(pod(1))}
			h.noteExporterStart()
		case down:
			exporters = nil
			h.restarts = append(h.restarts, h.now)
			up = h.now + between(h.random, time.Second, time.Minute)
			down = h.now + between(h.random, 25*time.Minute, time.Hour)
		}
	})

	h.gaps = 0.1 * h.random.Float64()
	h.pipelines = []*pipeline{newPipeline(h.world, "steady", healthy, h.random)}
	for i, name := range []string{"orders", "ledger"} {
		h.pipelines = append(h.pipelines, newPipeline(h.world, name, incidents[(2*seed+i)%len(incidents)], h.random))
	}
	h.job = newJob(h.world, habits[seed%len(habits)], rand.New(rand.NewPCG(uint64(seed), 1)))
	for _, p := range h.pipelines {
		if p.incident == producerKilled || p.incident == lateWrite {
			h.diagnoseRepeatedly(db, p.name, p.from)
		}
	}
	down = between(h.random, time.Minute, time.Hour)

	for now := range h.ticks(length) {
		for _, e := range exporters {
			if (now-up)%sweepInterval == 0 {
				e.sweep()
			}
			if h.every(scrapeInterval) {
				e.scrape(db)
				e.report(db)
			}
		}
		if exporters != nil {
			h.checkFloor(db, exporters[0])
		}
	}
	return h
}
