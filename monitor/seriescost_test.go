package monitor

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

func TestSeriesCostIsLoggedOnce(t *testing.T) {
	for partitions, want := range map[int32]int{100: 0, 8000: 1} {
		var log bytes.Buffer
		var cost seriesCost
		e := metrics.NewExposition(metrics.Options{})
		topic := lag.TopicView{Name: "orders"}
		for n := range partitions {
			topic.Partitions = append(topic.Partitions, lag.PartitionView{Number: n, LastStable: lag.KnownInt[lag.Offset](1), HighWatermark: lag.KnownInt[lag.Offset](1)})
		}
		for hour := range time.Duration(2) {
			view := &lag.View{Ended: time.Now().Add(hour * time.Hour), Period: time.Hour, Topics: []lag.TopicView{topic}}
			e.Publish(judge.New(judge.Options{}).Next(view))
			cost.observe(zerolog.New(&log), view, e)
		}
		shown := cost.advice(config.Config{})()
		if got := strings.Count(log.String(), "--granularity=compact"); got != want || (shown != "") != (want > 0) {
			t.Errorf("%d partitions: the page has %q, and the log %s", partitions, shown, &log)
		}
		if cost.advice(config.Config{Granularity: config.GranularityCompact})() != "" {
			t.Error("the advice outlasts a reload that follows it")
		}
	}
}
