package monitor

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestThePageOnAHangWaitsOnlyIfOutcomesAreRead(t *testing.T) {
	for _, outcomes := range []bool{true, false} {
		loaded, err := config.Load(config.Sources{Environment: []string{"LSO_EXPORTER_KAFKA_BROKERS=127.0.0.1:1", fmt.Sprint("LSO_EXPORTER_TRANSACTIONS_OUTCOMES=", outcomes)}})
		if err != nil {
			t.Fatal(err)
		}
		c, err := loaded.ValidatedOffline()
		if err != nil {
			t.Fatal(err)
		}
		m, err := New(c, zerolog.Nop(), nil) // it does not connect
		if err != nil {
			t.Fatal(err)
		}
		defer m.kafka.Close()
		hang := lag.PartitionView{Below: true, StalledFor: time.Minute, Blocker: &lag.Blocker{Verdict: lag.Hanging}}
		view := &lag.View{Ended: time.Now(), Topics: []lag.TopicView{{Name: "orders", Partitions: []lag.PartitionView{hang}}}}
		decided := m.pipeline.judge.Next(view).Alerts
		if pages := slices.ContainsFunc(decided.All, func(a alert.Alert) bool { return a.Kind == condition.Hanging }); pages == outcomes {
			t.Errorf("with transactions.outcomes %t, the hang pages at once: %t", outcomes, pages)
		}
	}
}
