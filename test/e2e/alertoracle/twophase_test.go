package alertoracle

import (
	"testing"
	"time"
)

// processes commits a transaction with a group's offsets in every tick before a time.
func (p *producer) processes(g *group, output string, until time.Duration) {
	p.each(func() {
		if p.now < until {
			p.begin(output)
			p.write(output)
			p.sendOffsets(g)
			p.end(true)
		}
	})
}

// opensAt leaves a transaction open from a time on.
func (p *producer) opensAt(at time.Duration, output string) {
	p.once(at, func() {
		p.begin(output)
		p.write(output)
	})
}

func TestOnlyItsOwnOffsetsSpareAnIDTheAdviceForFlink(t *testing.T) {
	const by = breaks + 7*minute
	for name, c := range map[string]struct {
		settings []string
		hangs    func(processor, sink *producer, g *group)
		says     string
	}{
		"the ID that has committed offsets": {says: "!Flink", hangs: func(processor, _ *producer, _ *group) {
			processor.opensAt(breaks, "invoices")
		}},
		"another ID of its application": {says: "Flink", hangs: func(_, sink *producer, _ *group) {
			sink.opensAt(breaks, "invoices")
		}},
		"an open transaction with offsets, without the log": {settings: []string{withoutLog}, says: "!Flink", hangs: func(processor, _ *producer, g *group) {
			processor.opensAt(breaks, "invoices")
			g.once(breaks, func() { processor.sendOffsets(g) })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			story{
				length: by, settings: c.settings, paged: dueBy{"billing": by}, says: map[string][]string{"billing": {c.says}},
				setup: func(w *world) {
					g := w.busy("orders", partitions).groupNamed("billing")
					w.topic("invoices", partitions)
					processor, sink := w.initProducerFor("billing-0", 15*minute), w.initProducerFor("billing-0-17", 15*minute)
					processor.processes(g, "invoices", breaks)
					c.hangs(processor, sink, g)
				},
			}.checkReports(t, by-sweepInterval, map[string][]string{"billing": {c.says}})
		})
	}
}
