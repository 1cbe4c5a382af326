package diagnose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// This file decides whether an incident on a topic concerns a selection, by where its producers were seen to write.

// noteOutputs remembers where a view shows producers writing.
func (w *Watch) noteOutputs(view *lag.View) {
	if view.Complete() {
		maps.DeleteFunc(w.outputs, func(_ lag.Writer, outputs []lag.Output) bool { return allDeleted(view, outputs) })
	}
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

// allDeleted reports whether a writer has had topics, and a complete view has none of them. A test environment
// keeps creating and deleting services.
func allDeleted(view *lag.View, outputs []lag.Output) bool {
	deleted := false
	for _, o := range outputs {
		switch {
		case o.Topic == outage.OffsetsTopic:
		case o == lag.MoreOutputs, view.Topic(o.Topic) != nil, view.Hides(o.Topic):
			return false
		default:
			deleted = true
		}
	}
	return deleted
}

// Producer is a selected application or transactional ID. Only one of the two is set.
type Producer struct {
	lag.Writer
	// Topics are those to which it was seen to write, sorted.
	Topics []string
	// doubt says why it may also write to other topics, or is empty.
	doubt string
}

// Name names the producer in a sentence.
func (p Producer) Name() string {
	if p.Application != "" {
		return "application " + quote.Name(p.Application)
	}
	return "transactional ID " + quote.Name(p.ID)
}

// These say why a producer may write to any topic.
const (
	noneSeen      = "none of its transactions was seen"
	tooManyTopics = "it has more topics than the exporter remembers"
)

// unreadLog says why the exporter does not see every producer's transactions, or returns "".
func (r *reporter) unreadLog() string {
	switch v := r.view; {
	case !v.Coverage.TransactionLog:
		return "the exporter does not read the transaction log"
	case v.HidesTransactionLog():
		return "the cluster does not show its transaction log"
	case v.LogAccess == lag.LogAbsent:
		return "" // there are no transactions
	case r.judged.LogGap.State == condition.GapOpen:
		return "the exporter may not read the transaction log"
	case v.LogCoverage.Applications.IsKnown():
		return "a topic filter limits the transaction log"
	case slices.Contains(v.LogCoverage.Unread, true):
		return "a part of the transaction log is unread"
	}
	return ""
}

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
				merged := r.outputs[lag.Writer{Application: w.Application}] // may have earlier outputs of this ID
				for _, o := range slices.Concat(outputs, merged) {
					topics[o.Topic] = true
				}
			}
		}
	}
	for i := range list {
		p, topics := &list[i], topicsOf[list[i].Writer]
		switch {
		case len(topics) == 0:
			p.doubt = noneSeen
		case topics[lag.MoreOutputs.Topic], r.outputs.Truncated(lag.Writer{}):
			p.doubt = tooManyTopics
		default:
			p.doubt = r.unreadLog()
		}
		delete(topics, lag.MoreOutputs.Topic)
		p.Topics = slices.Sorted(maps.Keys(topics))
	}
	return list
}

// writesOnlyElsewhere reports whether the topics of each selected producer are known, and a topic is not among them.
func (r *reporter) writesOnlyElsewhere(topic string) bool {
	return !slices.ContainsFunc(r.report.producers, func(p Producer) bool { return p.doubt != "" || slices.Contains(p.Topics, topic) })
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
	if connection := r.outputsOfGroups().connections[topic]; connection != "" {
		return connection
	}
	if at := slices.IndexFunc(producers, func(p Producer) bool { return p.doubt != "" }); at >= 0 {
		return mayWrite(producers[at].Name(), producers[at].doubt)
	}
	return ""
}

func mayWrite(producer, doubt string) string {
	return fmt.Sprintf("to which %s may write, as %s", producer, doubt)
}

// groupOutputs says where the producers of the selected groups write, in the words of connectionTo.
type groupOutputs struct {
	connections map[string]string // by topic
	// doubt applies to all other topics. It is empty if the outputs are known.
	doubt string
}

func (r *reporter) outputsOfGroups() *groupOutputs {
	if r.groupOutputs != nil {
		return r.groupOutputs
	}
	out := &groupOutputs{connections: make(map[string]string)}
	r.groupOutputs = out
	if !r.Unending || len(r.selected.groups) == 0 {
		return out
	}
	doubt := func(group, why string) {
		out.doubt = cmp.Or(out.doubt, mayWrite("the producer of group "+quote.Name(group), why))
	}
	p, hasWriter := r.pipelines(), make(map[string]bool)
	for _, w := range p.writers {
		groups := slices.DeleteFunc(slices.Clone(p.groupsOf(w)), func(g *lag.GroupView) bool { return !r.selected.NamesGroup(g.Name) })
		if len(groups) == 0 {
			continue
		}
		for _, g := range groups {
			hasWriter[g.Name] = true
		}
		connection := fmt.Sprintf("to which producer %s writes, probably for group %s", quote.Name(cmp.Or(w.ID, w.Application)), quote.Name(groups[0].Name))
		for _, o := range r.outputs[w] {
			out.connections[o.Topic] = cmp.Or(out.connections[o.Topic], connection)
		}
		if r.outputs.Truncated(w) {
			doubt(groups[0].Name, tooManyTopics)
		}
	}
	for _, g := range r.selected.groups {
		if why := r.unreadLog(); why != "" {
			doubt(g.Name, why)
		} else if !hasWriter[g.Name] && r.SeenProducers != nil && r.SeenProducers(cmp.Or(g.Application, g.Name)) {
			doubt(g.Name, noneSeen)
		}
	}
	return out
}

// connectionToUnread is connectionTo for a topic that the exporter cannot read. Such a topic may also hold up a
// group through an earlier stage, or through a producer that was not seen.
func (r *reporter) connectionToUnread(topic string) string {
	return cmp.Or(r.connectionTo(topic), r.upstreamInputs()[topic], r.outputsOfGroups().doubt)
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
	return r.connectionToUnread(about.Name) == "" && !slices.Contains(r.topicsOfGroups(), about.Name)
}

// explainConnection continues the sentence of an error with how its topic concerns the selection. It returns ""
// if that is obvious or unknown.
func (r *reporter) explainConnection(about lag.Resource) string {
	if !r.Unending || about.Type != lag.ResourceTopic || r.selected.HasWholeTopic(about.Name) {
		return ""
	}
	topic, connection := r.view.Topic(about.Name), r.connectionToUnread(about.Name)
	if topic == nil || topic.Internal || connection == "" {
		return ""
	}
	return "; it is a topic " + connection
}
