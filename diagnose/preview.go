package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Preview shows blocking transactions as soon as they are proven, while a watch
// still waits for other verdicts. The zero value is ready to use.
type Preview struct {
	// Colours enables terminal colours.
	Colours bool

	shown []string // the first partition of each transaction shown
}

// Next returns the text of the transactions proven since the last call, or "".
// It passes gather to [Watch.Investigate] only if there are any. A preview is
// limited to a few transactions; the final report has all.
func (p *Preview) Next(w *Watch, gather func(*lag.View) map[*lag.Blocker]lag.Evidence) string {
	if len(p.unseen(w)) == 0 {
		return ""
	}
	w.Investigate(gather)
	t := &printer{colours: p.Colours}
	if len(p.shown) == 0 {
		t.WriteString(t.paint(red, "PROVEN SO FAR") + " (the full report follows; press Ctrl-C to get it now)\n")
	}
	for _, x := range p.unseen(w) {
		p.shown = append(p.shown, x.Partitions[0].name())
		t.problem(problem{x.entry()}, w.last.Ended)
	}
	return t.String() + "\n"
}

func (p *Preview) unseen(w *Watch) []Transaction {
	r := w.reporter()
	r.transactions()
	proven := slices.DeleteFunc(r.finishedTransactions(), func(t Transaction) bool {
		return t.Verdict == lag.Unknown || slices.ContainsFunc(t.Partitions, func(held HeldPartition) bool {
			return slices.Contains(p.shown, held.name()) || r.unsettled(held.Topic, r.partition(held.Topic, held.Partition))
		})
	})
	return proven[:min(len(proven), fullEntries-len(p.shown))]
}
