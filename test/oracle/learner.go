package oracle

import (
	"cmp"
	"fmt"
	"slices"
)

// Learn builds the model from acts in any order. Contradictory acts cause an error.
func Learn(acts []Act) (*Truth, error) {
	acts = slices.Clone(acts)
	slices.SortStableFunc(acts, func(a, b Act) int { return a.Sent.Compare(b.Sent) })
	l := &learner{
		Truth: &Truth{
			brokerSet: &brokerSet{outages: map[int32][]outage{}},
			topics:    map[string][]*topic{}, groups: map[string]*group{}, commits: map[commitKey]*commitLog{},
		},
		ledger: newLedger(), written: map[partitionKey][]written{},
		markers: map[partitionKey]map[string][]int64{}, observations: map[partitionKey][]Act{}, retained: map[string]bool{},
	}
	l.brokerSet.timing = (*Timing)(nil).withDefaults()
	for _, a := range acts {
		if err := l.learn(a); err != nil {
			return nil, err
		}
	}
	return l.Truth, l.finish()
}

type learner struct {
	*Truth
	ledger       *ledger
	written      map[partitionKey][]written
	markers      map[partitionKey]map[string][]int64
	observations map[partitionKey][]Act

	retained map[string]bool // topics with retention enabled
}

func (l *learner) learn(a Act) error {
	switch a.Kind {
	case Cluster:
		l.brokerSet.timing = a.Timing.withDefaults()
		l.brokerSet.brokers = a.Brokers
	case PauseBroker, ResumeBroker, KillBroker, StopBroker, StartBroker:
		l.brokerSet.learn(a)
	case CreateTopic, CreatePartitions, DeleteTopic:
		return l.learnTopic(a)
	case Retention:
		l.retained[a.Topic] = true
	case BeginTransaction, EndTransaction, CompleteTransaction:
		l.learnTransaction(a)
	case MakeGroup, JoinGroup, LeaveGroup, DeleteGroup, Coordinator:
		l.learnGroup(a)
	case CommitOffset, DeleteOffset:
		return l.learnCommit(a)
	case Append, AddPartition, WriteMarker, LostMarker, Marker, DeleteRecords, LogStart, LoseRecords, ElectLeader, Leader:
		return l.learnPartition(a)
	default:
		return fmt.Errorf("record: no such kind of act: %q", a.Kind)
	}
	return nil
}

func (l *learner) learnTopic(a Act) error {
	incarnations := l.topics[a.Topic]
	switch a.Kind {
	case CreateTopic:
		t := &topic{name: a.Topic, created: a.window(), deleted: window{never, never}}
		l.topics[a.Topic] = append(incarnations, t)
		l.addPartitions(t, len(incarnations), a)
		l.inheritCommits(t, len(incarnations))
		return nil
	case CreatePartitions:
		if len(incarnations) == 0 {
			return fmt.Errorf("record: partitions of %q, which was never created", a.Topic)
		}
		l.addPartitions(incarnations[len(incarnations)-1], len(incarnations)-1, a)
		return nil
	}
	if len(incarnations) == 0 {
		return fmt.Errorf("record: deletion of %q, which was never created", a.Topic)
	}
	incarnations[len(incarnations)-1].deleted = a.window()
	for key, log := range l.commits {
		if key.topic == a.Topic && key.incarnation == len(incarnations)-1 {
			w := a.window()
			w.late = w.late.add(l.brokerSet.slack())
			if l.brokerSet.anyOffline() {
				w.late = never // an offline coordinator misses the deletion
			}
			log.events = append(log.events, commitEvent{written: w, effect: w, none: true})
		}
	}
	return nil
}

// inheritCommits copies committed offsets to a re-created topic, because a coordinator may
// have missed the deletion.
func (l *learner) inheritCommits(t *topic, incarnation int) {
	for _, p := range t.partitions {
		for key, log := range l.commits {
			if key.partitionKey == (partitionKey{t.name, incarnation - 1, p.index}) {
				l.commits[commitKey{key.group, p.partitionKey}] = &commitLog{events: slices.Clone(log.events)}
			}
		}
	}
}

func (l *learner) addPartitions(t *topic, incarnation int, a Act) {
	for _, replicas := range a.Replicas {
		t.partitions = append(t.partitions, &partition{
			partitionKey: partitionKey{t.name, incarnation, int32(len(t.partitions))},
			replicas:     replicas, minInSync: max(1, a.MinInSync), created: a.window(), lossyFrom: never, startDiverged: never,
		})
	}
}

func (l *learner) learnTransaction(a Act) {
	switch a.Kind {
	case BeginTransaction:
		l.ledger.begin(a)
	case EndTransaction:
		l.ledger.end(a)
	case CompleteTransaction:
		if t := l.ledger.cur[a.TransactionalID]; t != nil && t.mayHaveEnded(momentOf(a.Sent)) {
			t.end.late = min(t.end.late, momentOf(a.Answered))
		}
	}
}

func (l *learner) group(name string) *group {
	g := l.groups[name]
	if g == nil {
		g = &group{name: name, created: window{never, never}, members: map[string][]member{}}
		l.groups[name] = g
	}
	return g
}

func (l *learner) learnGroup(a Act) {
	l.group(a.Group).learn(a)
	if a.Kind != DeleteGroup {
		return
	}
	for key, log := range l.commits {
		if key.group == a.Group {
			log.events = append(log.events, commitEvent{written: a.window(), effect: a.window(), none: true})
		}
	}
}

func (l *learner) learnCommit(a Act) error {
	p, err := l.partitionOf(a)
	if err != nil {
		return err
	}
	key := commitKey{a.Group, p.partitionKey}
	log := l.commits[key]
	if log == nil {
		log = &commitLog{}
		l.commits[key] = log
	}
	ev := commitEvent{written: a.window(), effect: a.window(), value: a.Offset, none: a.Kind == DeleteOffset, maybe: a.Maybe}
	if a.TransactionalID != "" {
		ev.txn = l.ledger.open(a)
	}
	log.events = append(log.events, ev)
	if a.Kind == CommitOffset {
		l.group(a.Group).learn(a)
	}
	return nil
}

// partitionOf returns the act's partition in the newest incarnation of the topic.
func (l *learner) partitionOf(a Act) (*partition, error) {
	incarnations := l.topics[a.Topic]
	if len(incarnations) == 0 {
		return nil, fmt.Errorf("record: %s on %q, which was never created", a.Kind, a.Topic)
	}
	t := incarnations[len(incarnations)-1]
	if a.Partition < 0 || int(a.Partition) >= len(t.partitions) {
		return nil, fmt.Errorf("record: %s on %s-%d, which was never created", a.Kind, a.Topic, a.Partition)
	}
	return t.partitions[a.Partition], nil
}

func (l *learner) learnPartition(a Act) error {
	p, err := l.partitionOf(a)
	if err != nil {
		return err
	}
	key := p.partitionKey
	switch a.Kind {
	case Append:
		w := written{act: a, base: a.Offset, next: a.Offset + a.Records}
		if a.TransactionalID != "" && !a.Unregistered {
			w.txn = l.ledger.open(a)
			w.txn.touch(key, !a.Answered.IsZero())
		}
		l.written[key] = append(l.written[key], w)
	case AddPartition:
		l.ledger.open(a).touch(key, !a.Answered.IsZero())
	case WriteMarker:
		l.ledger.mark(a, key)
	case LostMarker:
		if t := l.ledger.cur[a.TransactionalID]; t != nil {
			delete(t.partitions, key)
		}
	case Marker:
		if l.markers[key] == nil {
			l.markers[key] = map[string][]int64{}
		}
		l.markers[key][a.TransactionalID] = append(l.markers[key][a.TransactionalID], a.Offset)
	case DeleteRecords, LogStart:
		p.start.values = append(p.start.values, a.Offset)
		p.start.windows = append(p.start.windows, a.window())
		if a.Kind == LogStart || a.Answered.IsZero() || l.retained[a.Topic] {
			p.startDiverged = min(p.startDiverged, momentOf(a.Sent))
		}
	case LoseRecords:
		p.lossyFrom = min(p.lossyFrom, momentOf(a.Sent))
	case ElectLeader:
		p.elections = append(p.elections, a.window())
	case Leader:
		l.observations[key] = append(l.observations[key], a)
	}
	return nil
}

func (l *learner) finish() error {
	for _, t := range l.ledger.cur {
		t.close()
	}
	l.ledger.failedOver(l.brokerSet)
	for _, log := range l.commits {
		log.settle()
	}
	for _, g := range l.groups {
		g.observations = slices.DeleteFunc(g.observations, func(a Act) bool { return l.brokerSet.anyRecovering(momentOf(a.Answered)) })
		g.leaderHistory = l.brokerSet.leaderHistory(l.brokerSet.brokers, l.brokerSet.brokers, always, g.observations, nil)
		if l.brokerSet.timing.FixedCoordinators && len(g.observations) > 0 {
			g.leaderHistory = []possibleLeaders{{always, []int32{g.observations[0].Broker}}}
		}
	}
	for _, incarnations := range l.topics {
		for _, t := range incarnations {
			for _, p := range t.partitions {
				if err := l.finishPartition(p); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (l *learner) finishPartition(p *partition) error {
	key := p.partitionKey
	var txns []*transaction
	for _, t := range l.ledger.all {
		if _, touched := t.partitions[key]; touched {
			txns = append(txns, t)
		}
	}
	p.registered = register(txns, l.written[key])
	var first []int32
	if len(p.replicas) > 0 {
		first = p.replicas[:1]
	}
	p.leaders = l.brokerSet.leaderHistory(first, p.replicas, p.created.early, l.observations[key], p.elections)
	p.sortLogStarts()
	if len(p.start.windows) > 0 {
		p.start.reverts = min(l.brokerSet.killedAfter(p, p.start.windows[0].early), nextLeaderChange(p.leaders, p.startDiverged))
	}
	for id, offsets := range l.markers[key] {
		slices.Sort(offsets)
		l.markers[key][id] = offsets
	}
	if err := p.rebuild(l.brokerSet, l.written[key], l.markers[key], txns); err != nil {
		return err
	}
	p.lossyFrom = min(p.lossyFrom, p.mayLose(l.brokerSet))
	if l.retained[p.topic] {
		p.start.intermediate = p.isBase
	}
	p.markForgotten(l.brokerSet)
	return nil
}

// sortLogStarts sorts the log start offsets by value. Reaching an offset implies reaching
// all lower offsets, so each window is capped by the next window.
func (p *partition) sortLogStarts() {
	values, windows := p.start.values, p.start.windows
	byValue := make([]int, len(values))
	for i := range byValue {
		byValue[i] = i
	}
	slices.SortStableFunc(byValue, func(a, b int) int { return cmp.Compare(values[a], values[b]) })
	p.start = steps{reverts: never}
	for _, i := range byValue {
		p.start.values = append(p.start.values, values[i])
		p.start.windows = append(p.start.windows, windows[i])
	}
	for i := len(windows) - 2; i >= 0; i-- {
		w, above := &p.start.windows[i], p.start.windows[i+1]
		w.early, w.late = min(w.early, above.early), min(w.late, above.late)
	}
}
