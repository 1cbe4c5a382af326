package hangs

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

// transaction is what a producer did. Its outcome is unknown if the client got an error.
type transaction struct {
	values  map[int32][]string // by partition
	outcome lag.Outcome
	// fenced reports that a restart ended it, and its epoch with it.
	fenced bool
}

// producer is one transactional ID. It stops at its first error.
type producer struct {
	id, library string
	past        past
	random      *rand.Rand
	do          library
	err         error
	history     []*transaction
}

// incident is one topic with its producers.
type incident struct {
	*run
	topic     string
	replicas  [][]int32 // by partition
	producers []*producer
}

func (r *run) newIncident(number int) *incident {
	i := &incident{run: r, topic: fmt.Sprint("incident-", number)}
	i.replicas = [][]int32{{1}, {2}, {3}, {1}, {2}, {3}, {1}, {2}, {3}}
	if r.kafka3 {
		i.replicas = [][]int32{{1, 2}, {2, 1}, {2, 3}, {3, 2}, {3, 1}, {1, 3}}
	}
	topic := kmsg.CreateTopicsRequestTopic{Topic: i.topic, NumPartitions: -1, ReplicationFactor: -1,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "unclean.leader.election.enable", Value: new("true")}}}
	for p, replicas := range i.replicas {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(p), Replicas: replicas})
	}
	resp, err := (&kmsg.CreateTopicsRequest{TimeoutMillis: 60_000, Topics: []kmsg.CreateTopicsRequestTopic{topic}}).RequestWith(r.t.Context(), r.client)
	r.must(err)
	r.must(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
	for _, name := range slices.Sorted(maps.Keys(producersByLibrary)) {
		for n := range producersByLibrary[name] {
			i.producers = append(i.producers, &producer{
				id: fmt.Sprintf("%s-%d-%d", name, number, n), library: name, past: pasts[n%len(pasts)],
				do: r.libraries[name], random: rand.New(rand.NewPCG(r.random.Uint64(), 0)),
			})
		}
	}
	i.awaitHealthy()
	return i
}

func (p *producer) call(command ...string) bool {
	if p.err == nil {
		if err := p.do(p.id, command...); err != nil {
			p.err = fmt.Errorf("%s: %s: %w", p.id, command[0], err)
		}
	}
	return p.err == nil
}

// send begins a transaction and sends one to three records to each partition.
func (p *producer) send(topic string, partitions []int32) {
	if !p.call("begin") {
		return
	}
	t := &transaction{values: make(map[int32][]string), outcome: lag.OutcomeUnknown}
	p.history = append(p.history, t)
	for _, partition := range partitions {
		for n := range 1 + p.random.IntN(3) {
			value := fmt.Sprintf("%s/%d/%d/%d", p.id, len(p.history), partition, n)
			t.values[partition] = append(t.values[partition], value)
			p.call("send", topic, fmt.Sprint(partition), value)
		}
	}
}

// write sends to about two thirds of the partitions, and waits for the acknowledgements.
func (p *producer) write(topic string, partitions []int32) {
	chosen := slices.DeleteFunc(slices.Clone(partitions), func(int32) bool { return p.random.IntN(3) == 0 })
	if len(chosen) == 0 {
		chosen = partitions
	}
	p.send(topic, chosen)
	p.call("flush")
}

func (p *producer) conclude(outcome lag.Outcome, commands ...string) {
	for _, c := range commands {
		p.call(c)
	}
	if p.err == nil {
		p.history[len(p.history)-1].outcome = outcome
		p.history[len(p.history)-1].fenced = slices.Contains(commands, "init")
	}
}

// end commits two thirds of the transactions. The others end in an abort or a restart.
func (p *producer) end() {
	switch p.random.IntN(6) {
	case 0:
		p.conclude(lag.OutcomeAborted, "abort")
	case 1:
		p.conclude(lag.OutcomeAborted, "close", "init")
	default:
		p.conclude(lag.OutcomeCommitted, "commit")
	}
}

func (i *incident) each(act func(*producer)) {
	var wg sync.WaitGroup
	for _, p := range i.producers {
		wg.Go(func() { act(p) })
	}
	wg.Wait()
}

// partitions returns those that have a replica outside the brokers, and the others.
func (i *incident) partitions(down ...int32) (online, offline []int32) {
	for p, replicas := range i.replicas {
		if slices.ContainsFunc(replicas, func(b int32) bool { return !slices.Contains(down, b) }) {
			online = append(online, int32(p))
		} else {
			offline = append(offline, int32(p))
		}
	}
	return online, offline
}

// play runs healthy transactions, then one or two outages, and stops the producers.
func (i *incident) play(fault string) {
	i.playPast()
	broker := 1 + i.random.Int32N(3)
	i.outage(fault, broker)
	if fault == killTwice { // the next transactions merge with the hanging ones
		i.outage(fault, broker)
	}
	i.each(func(p *producer) {
		if p.err != nil {
			i.t.Log(p.err)
			p.err = nil
			p.call("close")
			p.call("init") // ends whatever it left open
		}
		p.call("close")
	})
	i.awaitCompletion()
}

// outage fails a broker while every producer is in a transaction. Kafka 4 then skips the
// markers of leaderless partitions. Kafka 3 waits for a leader, so there a second failure
// and an unclean election lose them.
func (i *incident) outage(fault string, broker int32) {
	ctx, second := i.t.Context(), 1+(broker+i.random.Int32N(2))%3
	all, _ := i.partitions()
	online, offline := i.partitions(broker)
	if i.kafka3 {
		online, _ = i.partitions(broker, second)
	}
	i.each(func(p *producer) { p.write(i.topic, all) })
	if fault == pause {
		i.must(i.cluster.Pause(ctx, broker))
	} else {
		i.must(i.cluster.Kill(ctx, broker))
	}
	i.each(func(p *producer) {
		time.Sleep(time.Duration(p.random.IntN(9000)) * time.Millisecond) // before or after the broker is fenced
		p.end()
	})
	i.awaitCompletion()
	i.each(func(p *producer) {
		switch n := p.random.IntN(4); {
		case n == 0:
			p.write(i.topic, online)
			p.end()
		case n == 1 && fault == kill && len(offline) > 0 && p.library == "librdkafka":
			p.send(i.topic, offline) // it adds the partitions, but cannot deliver
			time.Sleep(500 * time.Millisecond)
			p.conclude(lag.OutcomeAborted, "abort")
		}
	})
	i.awaitCompletion()
	if i.kafka3 {
		i.must(i.cluster.Kill(ctx, second))
	}
	if fault == pause {
		i.must(i.cluster.Resume(ctx, broker))
	} else {
		i.must(i.cluster.Start(ctx, broker))
	}
	if i.kafka3 {
		i.await("the unclean election", func() bool {
			topics, err := i.admin.ListTopics(ctx, i.topic)
			for _, p := range topics[i.topic].Partitions {
				if p.Leader < 0 || p.Leader == second {
					return false
				}
			}
			return err == nil
		})
		i.must(i.cluster.Start(ctx, second))
	}
	i.awaitHealthy()
}

func (i *incident) awaitCompletion() {
	i.await("the coordinators", func() bool {
		preparing, err := i.admin.ListTransactions(i.t.Context(), nil, []string{"PrepareCommit", "PrepareAbort"})
		return err == nil && len(preparing) == 0
	})
}

func (i *incident) awaitHealthy() {
	i.await("all replicas", func() bool {
		meta, err := kmsg.NewPtrMetadataRequest().RequestWith(i.t.Context(), i.client)
		if err != nil || len(meta.Brokers) < 3 {
			return false
		}
		for _, topic := range meta.Topics {
			if slices.ContainsFunc(topic.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader < 0 || len(p.ISR) < len(p.Replicas) }) {
				return false
			}
		}
		ends, err := i.admin.ListEndOffsets(i.t.Context(), i.topic)
		return err == nil && ends.Error() == nil && len(ends[i.topic]) == len(i.replicas)
	})
}
