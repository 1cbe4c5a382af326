// Package oldbrokers follows the advice of the alerts and reports on real brokers with ZooKeeper.
// It runs each printed command in a shell, and checks what a read_committed consumer receives.
// Run it with "make kafka-zookeeper".
package oldbrokers

import (
	"flag"
	"sync"
	"testing"
)

var (
	stalled = flag.Duration("stalled", 0, "the exporter's alerts.stalled, for which most scenarios wait")
	binary  = flag.String("binary", "", "the absolute path of another lso-exporter to test")
)

const (
	// kafka28 describes producers but not transactions, so the exporter has no verdicts.
	kafka28 = "2.8.2"
	// kafka35 is the last version that accepts late writes by default.
	kafka35 = "3.5.2"
)

// A scenario creates an incident, and follows the advice for it.
type scenario struct {
	name string
	run  func(*incident, source)
}

var scenarios = map[string][]scenario{
	kafka28: {
		{"late-write-repaired", repairLateWrite},
		{"late-write-aborted", abortLateWrite},
		{"no-coordinator-aborted", abortUnknownProducer},
		{"frozen-commits", commitFrozen},
		{"frozen-given-up", giveUpFrozen},
	},
	kafka35: {
		{"late-write-repaired", repairLateWrite},
		{"ownerless-aborted", answerOwnerless("--abort", "before", "after")},
		{"ownerless-committed", answerOwnerless("--commit", "before", "orphan", "after")},
		{"frozen-commits", commitFrozen},
		{"frozen-given-up", giveUpFrozen},
	},
}

// A command can end a transaction only once, so each scenario runs once for each source.
var sources = map[string]source{"page": (*incident).fromPage, "diagnose": (*incident).fromDiagnose}

func TestOldBrokers(t *testing.T) {
	if *stalled == 0 {
		t.Skip("not run: use make kafka-zookeeper")
	}
	// The subtests mostly wait, so all run at once. With t.Parallel, only one per core would.
	var versions sync.WaitGroup
	for version := range scenarios {
		versions.Go(func() { t.Run(version, func(t *testing.T) { testVersion(t, version) }) })
	}
	versions.Wait()
}

func testVersion(t *testing.T, version string) {
	s := newSite(t, version, nil)
	s.startExporter(t)
	var subtests sync.WaitGroup
	start := func(name string, test func(*testing.T)) {
		subtests.Go(func() { t.Run(name, test) })
	}
	start("offsets", func(t *testing.T) { compareOffsets(s.newIncident(t, "offsets")) })
	start("acls", func(t *testing.T) { compareACLs(t, version) })
	for _, scenario := range scenarios[version] {
		for from, source := range sources {
			name := scenario.name + "-" + from
			start(name, func(t *testing.T) { scenario.run(s.newIncident(t, name), source) })
		}
	}
	subtests.Wait()
}
