package coordinators_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
	"github.com/lso-exporter/lso-exporter/test/internal/coordinators"
	"github.com/lso-exporter/lso-exporter/test/litmus"
)

func TestAScenarioFindsNoCoordinatorThatThePreviousOneLeftLoading(t *testing.T) {
	for name, previous := range map[string]string{
		"new internal topics": "id X1 coordinator=A\nFindCoordinator X1 => A\n",
		"a killed broker":     "id X1 coordinator=A\nFindCoordinator X1 => A\nwait 10s\nkill B\nawait broker B => fenced\n",
		"a moved transaction": "id X1 coordinator=A\nwait 10s\nreassign X1-log to B => ok\n",
		"a moved group":       "group G1 coordinator=A\nwait 10s\nreassign G1-log to B => ok\n",
	} {
		t.Run(name, func(t *testing.T) {
			sim, err := simbroker.Start(simbroker.Config{Brokers: 3, Properties: litmus.Properties(), Clock: simbroker.Simulated(time.Unix(1e9, 0)), Seed: 1})
			if err != nil {
				t.Fatal(err)
			}
			defer sim.Close()
			sim.Install(simbroker.DelayLoading{Broker: 2, Unaware: time.Second, Loading: 5 * time.Second})
			cluster := simulated.New(sim)
			run(t, cluster, previous)
			coordinators.Await(t, cluster, "next")
			run(t, cluster, strings.Repeat("ListTransactions all => none\nListGroups => none\nwait 1s\n", 10))
		})
	}
}

func run(t *testing.T, cluster scenario.Cluster, text string) {
	t.Helper()
	s, err := scenario.Parse("test", text)
	if err != nil {
		t.Fatal(err)
	}
	result, err := s.Run(t.Context(), cluster, scenario.Options{})
	if err == nil {
		err = result.Err()
	}
	if err != nil {
		t.Fatal(err)
	}
}
