package diagnose

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// This file decides whether an incident on a topic concerns a selection, by where its producers were seen to write.

// noteOutputs remembers where a view shows producers writing.
func (w *Watch) noteOutputs(view *lag.View) {
	w.outputs.AddAll(view.PastLog.Outputs)
	if log := view.TransactionLog; log != nil {
		w.outputs.AddAll(log.Outputs)
	}
	for t, p := range view.AllPartitions {
		if b := p.Blocker; b != nil && b.TransactionalID != "" {
			outputs := lag.AppendOutputs(nil, t.Name, []int32{p.Number})
			for _, other := range b.Topics {
				outputs = lag.AppendOutputs(outputs, other.Topic, other.Partitions)
			}
			w.outputs.Add(lag.Writer{Application: p.Application, ID: b.TransactionalID}, outputs...)
		}
	}
}

// Producer is a selected application or transactional ID. Only one of the two is set.
type Producer struct {
	lag.Writer
	// Topics are those to which it was seen to write, sorted.
	Topics []string
}

// Name names the producer in a sentence.
func (p Producer) Name() string {
	if p.Application != "" {
		return "application " + quote.Name(p.Application)
	}
	return "transactional ID " + quote.Name(p.ID)
}

func (p Producer) unseen() bool { return len(p.Topics) == 0 }

// selectedProducers returns the selected applications that have producers, and the selected transactional IDs.
func (r *reporter) selectedProducers() (list []Producer) {
	topicsOf := make(map[lag.Writer]map[string]bool)
	add := func(w lag.Writer) {
		if topicsOf[w] == nil {
			topicsOf[w] = make(map[string]bool)
			list = append(list, Producer{Writer: w})
		}
	}
	for _, name := range r.producers() {
		add(lag.Writer{Application: name})
	}
	for _, id := range r.TransactionalIDs {
		add(lag.Writer{ID: id})
	}
	if len(list) == 0 {
		return nil
	}
	for w, outputs := range r.outputs {
		for _, key := range []lag.Writer{{Application: w.Application}, {ID: w.ID}} {
			if topics := topicsOf[key]; topics != nil && key != (lag.Writer{}) {
				for _, o := range outputs {
					topics[o.Topic] = true
				}
			}
		}
	}
	for i := range list {
		list[i].Topics = slices.Sorted(maps.Keys(topicsOf[list[i].Writer]))
	}
	return list
}

// writesOnlyElsewhere reports whether each selected producer was seen to write, and none to a topic.
func (r *reporter) writesOnlyElsewhere(topic string) bool {
	return !slices.ContainsFunc(r.report.producers, func(p Producer) bool { return p.unseen() || slices.Contains(p.Topics, topic) })
}

// connectionTo returns why the transactions of a topic concern the selection, or "" if they do not. The words
// follow the topic's name in a sentence.
func (r *reporter) connectionTo(topic string) string {
	if r.selected.HasWholeTopic(topic) {
		return "which is selected"
	}
	if r.reads(topic, outage.AnyPartition) {
		for _, g := range r.selected.groups {
			if r.selected.namesGroupOn(g.Name, topic) && slices.Contains(inputsOf(g), topic) {
				return "which group " + quote.Name(g.Name) + " reads"
			}
		}
		return "on which a selected group has committed offsets"
	}
	producers := r.report.producers
	if at := slices.IndexFunc(producers, func(p Producer) bool { return slices.Contains(p.Topics, topic) }); at >= 0 {
		return "to which " + producers[at].Name() + " writes"
	}
	at := slices.IndexFunc(producers, Producer.unseen)
	if at < 0 || r.heldByOthers(topic) {
		return ""
	}
	return fmt.Sprintf("to which %s may write, as none of its transactions was seen", producers[at].Name())
}

// heldByOthers reports whether some producer holds a partition of a topic, and the selection names none that may.
func (r *reporter) heldByOthers(name string) (held bool) {
	topic := r.view.Topic(name)
	if topic == nil {
		return false
	}
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		if !p.LastStable.IsKnown() || p.Blocker != nil && (p.Blocker.TransactionalID == "" || r.namesHolder(p)) {
			return false
		}
		held = held || p.Blocker != nil
	}
	return held
}

// unrelatedError reports whether a collection error is about a topic or a group that a running exporter knows to be
// outside the selection. Without a topic's metadata, a view does not show who reads it.
func (r *reporter) unrelatedError(about lag.Resource) bool {
	switch topic := r.view.Topic(about.Name); {
	case !r.Unending:
		return false
	case about.Type == lag.ResourceGroup:
		return r.ofProducers() && len(r.Groups)+len(r.Topics)+len(r.selected.declared) == 0
	case about.Type != lag.ResourceTopic, topic == nil, topic.Unreadable, topic.Internal:
		return false
	}
	return r.connectionTo(about.Name) == "" && !slices.Contains(r.topicsOfGroups(), about.Name)
}
