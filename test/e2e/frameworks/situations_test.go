//go:build linux

package frameworks

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

// The schedule of the live run. The exporters know every service by the time of the fault.
const (
	liveFault      minutes = 11
	brokerDown     minutes = 30
	brokerUp       minutes = 33
	prometheusDown minutes = 38
	liveEnd        minutes = 46

	// recovery is how long a client's clock stays stopped after an outage.
	recovery minutes = 3
)

const (
	commitsLost = "KafkaGroupCommitsLost"
	day         = 24 * time.Hour
)

func (l *live) situations() {
	l.topic(kit.Sized("events", 2, 1), time.Second, 0)
	l.at(liveFault, func() { l.write("fault", "") })
	l.at(brokerDown, func() { l.must(l.cluster.Stop(l.t.Context(), 1)) })
	l.at(brokerUp, func() { l.must(l.cluster.Start(l.t.Context(), 1)) })
	l.want(page{subject: "cluster", alert: "LSOExporterBlind", from: brokerDown, to: brokerUp + 5, optional: true})
	l.workingConsumers()
	l.failingConsumers()
	l.unusualTimestamps()
	l.shortRetention()
	l.administration()
	l.transactions()
}

// stopPage returns the page for a consumer that does not work for some time. It is due after six
// minutes. Sweep, scrape, evaluation and group_wait take up to two more, and a restart one.
func stopPage(group string, from, to minutes) page {
	return page{subject: group, alert: stopped, from: from + 5.5, to: from + 9, ends: to}
}

func (l *live) wantStop(group string, from, to minutes) { l.want(stopPage(group, from, to)) }

func (l *live) workingConsumers() {
	l.consumer("steady", "events").from(0)
	l.consumer("deployed", "events").from(0).away(12, 15).away(23.5, 26.5).away(37, 40)
	l.consumer("quarter-speed", "events").from(0).until(liveFault)
	l.consumer("quarter-speed", "events", "--rate=0.5").from(liveFault)
	l.want(page{subject: "quarter-speed", alert: lagging, from: liveFault + 10, to: liveEnd, ends: liveEnd})
	l.consumer("newcomer", "events", "--rate=5").from(22)
	l.topic(kit.Sized("rare", 1, 1), 7*time.Minute, 0)
	l.consumer("rare", "rare").from(0)

	bulk := kit.Sized("bulk", 6, 1)
	l.topic(bulk, time.Second, 0)
	l.consumer("librdkafka-bulk", "bulk", "--rate=50").from(0)
	l.at(0, func() {
		l.clients("bulk", "java-bulk", "streams-bulk")
		l.record("bulk", "librdkafka-bulk", "java-bulk", "streams-bulk")
		l.record("events", "quarter-speed", "crash-loop", "one-partition")
	})
	l.at(liveFault, func() {
		for range 5000 {
			l.produce(bulk, 0)
		}
	})
}

func (l *live) failingConsumers() {
	l.consumer("killed", "events").from(0).killed(liveFault).from(39)
	l.wantStop("killed", liveFault, 39)
	l.consumer("killed-before-exporters", "events").from(0).killed(22)
	l.wantStop("killed-before-exporters", 22, liveEnd)
	l.consumer("killed-in-outage", "events").from(0).killed(brokerDown + 1)
	l.wantStop("killed-in-outage", brokerUp+recovery, liveEnd)
	l.consumer("one-partition", "events", "--stuck=1").from(0)
	l.wantStop("one-partition", liveFault, liveEnd)
	l.consumer("away", "events", "--rate=4").from(0).away(liveFault, 20)
	l.wantStop("away", liveFault, 20)

	l.consumer("crash-loop", "events").from(0).until(liveFault)
	for start := liveFault + 3; start < liveEnd; start += 3 {
		l.consumer("crash-loop", "events", "--limit=3").from(start)
	}
	// The outage begins before the new exporters have seen the loop, which can interrupt its page.
	loop := stopPage("crash-loop", liveFault, brokerUp)
	loop.returns = true
	l.want(loop)
}

func (l *live) unusualTimestamps() {
	l.topic(kit.Sized("backfill", 1, 1), time.Second, 6*day+12*time.Hour)
	l.topic(kit.Sized("expired", 1, 1), time.Second, 30*day)
	for _, seconds := range []string{"5", "30", "120"} {
		l.consumer("backfill-"+seconds, "backfill", "--commit="+seconds).from(0)
		l.consumer("expired-"+seconds, "expired", "--commit="+seconds).from(0)
		// The broker can delete what the producer had buffered before the consumer has joined again.
		l.want(page{subject: "expired-" + seconds, alert: skipped, from: brokerUp, to: brokerUp + 6, optional: true})
	}
	l.topic(kit.Sized("compacted", 1, 1).With("cleanup.policy=compact"), time.Second, 3*365*day)
	l.consumer("compacted", "compacted").from(0)
	l.topic(kit.Sized("future", 1, 1), time.Second, -50*time.Minute)
	l.consumer("future", "future").from(0)
	l.consumer("future-killed", "future").from(0).killed(liveFault)
	l.wantStop("future-killed", liveFault, liveEnd)
}

// shortRetention lets a retention of ten minutes overtake a dead consumer and a slow one.
func (l *live) shortRetention() {
	l.topic(kit.Sized("short", 1, 1).With("retention.ms=600000", "segment.ms=30000"), time.Second, 0)
	l.consumer("overtaken-dead", "short").from(0).killed(liveFault)
	l.wantStop("overtaken-dead", liveFault, liveEnd)
	l.want(page{subject: "overtaken-dead", alert: retentionImminent, from: liveFault + 5, to: liveFault + 10, ends: liveFault + 10})
	l.want(page{subject: "overtaken-dead", alert: commitsLost, from: liveFault + 10, to: liveFault + 19, ends: liveEnd})

	const overtaken minutes = 10 / 0.75 // it reads a quarter of its input
	l.consumer("overtaken-slow", "short", "--rate=0.25", "--small-fetches").from(0)
	l.want(page{subject: "overtaken-slow", alert: retentionImminent, from: 5, to: overtaken, ends: overtaken})
	l.want(page{subject: "overtaken-slow", alert: skipped, from: overtaken, to: overtaken + 4, ends: overtaken + 10})
}

func (l *live) administration() {
	ctx := l.t.Context()
	for group, list := range map[string]func(context.Context, ...string) (kadm.ListedOffsets, error){
		"reset-earliest": l.admin.ListStartOffsets, "reset-latest": l.admin.ListEndOffsets,
	} {
		l.consumer(group, "events", "--rate=5").from(0).away(14, 16)
		l.at(15, func() {
			offsets, err := list(ctx, "events")
			l.must(err)
			l.must(l.admin.CommitAllOffsets(ctx, group, offsets.Offsets()))
		})
	}
	l.consumer("moved", "events").from(0).until(liveFault)
	l.consumer("moved", "bulk").from(liveFault).away(18, 18.75).away(24.75, 25.5)

	changing := kit.Sized("changing", 1, 1)
	l.topic(changing, time.Second, 0)
	l.consumer("changing", "changing").from(0).away(12, 13)
	l.at(12.25, func() {
		_, err := l.admin.DeleteTopic(ctx, "changing")
		l.must(err)
	})
	l.at(12.5, func() {
		kit.Create(l.t, l.producer, changing)
		l.producer.PurgeTopicsFromProducing("changing")
	})
	l.at(16, func() {
		_, err := l.admin.CreatePartitions(ctx, 1, "changing")
		l.must(err)
		l.producer.PurgeTopicsFromProducing("changing")
		l.repeat(time.Second, func(context.Context) { l.produce(kit.Sized("changing", 2, 1), 0) })
	})
}

// transactions runs a pipeline whose second stage freezes in a transaction, and leaves another
// transaction open. Both have a timeout of 15 minutes.
func (l *live) transactions() {
	kit.Create(l.t, l.producer, kit.Sized("first", 1, 1), kit.Sized("second", 1, 1))
	l.consumer("first-stage", "events", "--output=first").from(0).killed(brokerUp + 1).from(brokerUp + 1)
	l.consumer("frozen-stage", "first", "--output=second", "--freeze").from(0)
	l.consumer("last-stage", "second").from(0)
	l.wantStop("frozen-stage", liveFault, liveEnd)
	l.want(page{subject: "frozen-stage", alert: nearTimeout, from: liveFault + 9, to: liveFault + 12, ends: liveFault + 15})

	l.topic(kit.Sized("held", 1, 1), time.Second, 0)
	l.consumer("held-reader", "held").from(0)
	l.at(3, func() { l.block("held", "stuck") })
	l.want(page{subject: "stuck", alert: nearTimeout, from: 12, to: 15, ends: 18})
}
