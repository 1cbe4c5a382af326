package histories

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/histories/check"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/oracle"
	"github.com/lso-exporter/lso-exporter/test/witness"
)

var (
	count      = flag.Int("histories", everyday(), "number of histories; LSO_HISTORIES sets the default")
	firstSeed  = flag.Uint64("first", 1, "the seed of the first history")
	onlySeed   = flag.Uint64("seed", 0, "play the history of this seed alone")
	transcript = flag.String("transcript", "", "write the transcript of the history to this file, the oracle's record to FILE.acts, and the exporter's pages to FILE.pages")
)

// everyday returns the default number of histories.
func everyday() int {
	if n, err := strconv.Atoi(os.Getenv("LSO_HISTORIES")); err == nil {
		return n
	}
	return matrix.Choose(3, 8) // three cover every mode
}

// faultMode is the severity of a history's faults. It determines which guarantees apply.
type faultMode int

const (
	// gentle: at most one broker is offline. All guarantees apply.
	gentle faultMode = iota
	// rough: any brokers may be offline, so a partition may be leaderless when a marker is due.
	// Its transaction may then hang, or end with another outcome than the producer received (rule
	// G17).
	rough
	// unclean: in addition, unclean elections may lose records of one topic (rule F6).
	unclean
)

// String names the mode.
func (t faultMode) String() string { return [...]string{"gentle", "rough", "unclean"}[t] }

// faultModeOf returns the severity for a seed. Every second history is gentle.
func faultModeOf(seed uint64) faultMode {
	switch seed % 4 {
	case 1:
		return rough
	case 3:
		return unclean
	}
	return gentle
}

// consumersOf returns which pipeline instances use the consumer protocol for a seed: none, one or
// both.
func consumersOf(seed uint64) [2]bool {
	switch seed % 7 {
	case 1, 2:
		return [2]bool{true, true}
	case 4:
		return [2]bool{true, false}
	}
	return [2]bool{}
}

const brokers = 3

// The topics. All but the loose one have three replicas.
const (
	inputTopic  = "input"
	outputTopic = "output"
	mixedTopic  = "mixed"
	looseTopic  = "loose"
)

var topics = []struct {
	name       string
	partitions int
}{{inputTopic, 2}, {outputTopic, 2}, {mixedTopic, 2}, {looseTopic, 1}}

func partitionsOf(topic string) int {
	for _, t := range topics {
		if t.name == topic {
			return t.partitions
		}
	}
	return 0
}

// all returns the partitions of some topics.
func all(names ...string) []partition {
	var list []partition
	for _, name := range names {
		for n := range partitionsOf(name) {
			list = append(list, partition{Topic: name, Index: int32(n)})
		}
	}
	return list
}

var transactionalIDs = []string{"tx-0", "tx-1", "tx-2", "pipe-0", "pipe-1"}

// properties are Kafka's defaults, except that internal topics are smaller and transactions
// involve all replicas.
var properties = map[string]string{
	"offsets.topic.num.partitions":         "2",
	"transaction.state.log.num.partitions": "2",
	"min.insync.replicas":                  "2",
	"group.initial.rebalance.delay.ms":     "0",
}

// retention holds properties for small segments that are deleted continuously.
var retention = struct{ brokers, topics map[string]string }{
	map[string]string{"log.retention.check.interval.ms": "7000"},
	map[string]string{"retention.ms": "40000", "segment.ms": "5000"},
}

// retained lists the topics with retention, in the histories that enable it.
var retained = []string{mixedTopic, looseTopic}

// timing bounds the brokers' delays for the oracle. It allows for followers whose fetches a fault
// delays.
var timing = oracle.Timing{ReplicationDelay: 4 * time.Second}

// play is the state that a history's actors share.
type play struct {
	faultMode faultMode
	hangs     bool                // brokers do not verify, so that late writes hang (rule G24)
	retains   bool                // records of some topics are deleted when they are old
	renews    bool                // a topic is deleted and created again
	consumer  [2]bool             // which instances of the pipeline speak the consumer protocol
	ids       map[string][16]byte // of topics
	written   int                 // values so far
	finished  bool                // the pipeline is to end
	blurred   bool                // see client.loseSight
	ledger    *check.Ledger
	offsets   *check.Offsets
	pipeline  check.Pipeline
	scrapes   []oracle.Scrape
	logs      map[partition]check.Log
}

// noLeader notes that a partition was seen without a leader.
func (p *play) noLeader(at partition) {
	for _, t := range topics {
		for n := range t.partitions {
			p.ledger.Loosen(partition{Topic: t.name, Index: int32(n)})
		}
	}
}

// TestHistories runs the seeds 1, 2, …. No history may have a violation, and a second run must
// give identical requests, responses and scrapes.
func TestHistories(t *testing.T) {
	first := *firstSeed
	last := first + uint64(*count) - 1
	if *onlySeed != 0 {
		first, last = *onlySeed, *onlySeed
	}
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			var recorded []byte
			synctest.Test(t, func(t *testing.T) {
				h := playHistory(t, seed)
				recorded = h.transcript.Bytes()
				h.judge()
				h.write(t)
				if t.Failed() {
					t.Logf("the end of the history:\n%s\n%s", tail(h.transcript.Bytes(), 40), h.again())
				}
			})
			synctest.Test(t, func(t *testing.T) { sameStory(t, recorded, playHistory(t, seed).transcript.Bytes()) })
		})
	}
}

// sameStory requires two identical transcripts, and reports the first difference.
func sameStory(t *testing.T, one, other []byte) {
	t.Helper()
	if bytes.Equal(one, other) {
		return
	}
	first, second := strings.Split(string(one), "\n"), strings.Split(string(other), "\n")
	for i := range min(len(first), len(second)) {
		if first[i] != second[i] {
			t.Fatalf("played again, line %d was\n%s\nand is\n%s", i+1, first[i], second[i])
		}
	}
	t.Fatalf("%d lines, and played again %d", len(first), len(second))
}

// again returns the command that replays the history.
func (h *history) again() string {
	return fmt.Sprintf("to play it again: go test ./test/histories -run 'TestHistories$' -seed %d -transcript FILE", h.seed)
}

// write writes the files for the flag -transcript.
func (h *history) write(t testing.TB) {
	if *transcript == "" {
		return
	}
	var acts, pages bytes.Buffer
	if err := oracle.Encode(&acts, h.witness.Acts()); err != nil {
		t.Error(err)
	}
	for _, sc := range h.scrapes {
		fmt.Fprintf(&pages, "# %s at %v of [%v, %v]\n%s", sc.Exporter, sc.At.Sub(epoch), sc.Start.Sub(epoch), sc.End.Sub(epoch), sc.Text)
	}
	for suffix, content := range map[string][]byte{"": h.transcript.Bytes(), ".acts": acts.Bytes(), ".pages": pages.Bytes()} {
		if err := os.WriteFile(*transcript+suffix, content, 0o644); err != nil {
			t.Error(err)
		}
	}
}

// tail returns the last lines of a text.
func tail(text []byte, lines int) string {
	all := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// history is the result of one run.
type history struct {
	*stage
	*play
	seed uint64
}

// playHistory runs the history of a seed.
func playHistory(t testing.TB, seed uint64) *history {
	p := &play{faultMode: faultModeOf(seed), hangs: seed%5 == 0, retains: seed%3 == 2, renews: seed%4 == 2, consumer: consumersOf(seed), ids: map[string][16]byte{}, ledger: check.NewLedger(), offsets: check.NewOffsets(), logs: map[partition]check.Log{}}
	all := maps.Clone(properties)
	if p.hangs {
		all["transaction.partition.verification.enable"] = "false"
	}
	if p.retains {
		maps.Copy(all, retention.brokers)
	}
	if p.consumer != [2]bool{} {
		maps.Copy(all, consumerProperties)
	}
	sim, err := simbroker.Start(simbroker.Config{Brokers: brokers, Properties: all, Clock: simbroker.Simulated(epoch), Seed: seed})
	if err != nil {
		t.Fatal(err)
	}
	s := &stage{t: t, sim: sim, begun: time.Now().Add(-sim.Now().Sub(epoch)), witness: witness.New([]int32{1, 2, 3}, timing, sim.Now())}
	h := &history{stage: s, play: p, seed: seed}
	s.logf("a %v history of seed %d, hangs: %v, retains: %v, renews: %v, consumers: %v", p.faultMode, seed, p.hangs, p.retains, p.renews, p.consumer)
	director := s.prepare("director", seed)
	s.begin(director, func() { h.direct(director.client(p)) })
	defer func() { // a broken invariant panics
		if r := recover(); r != nil {
			h.write(t)
			t.Fatalf("%v\n%s\nthe end of the history:\n%s\n%s", r, debug.Stack(), tail(h.transcript.Bytes(), 40), h.again())
		}
	}()
	s.run()
	if err := sim.Close(); err != nil {
		t.Error(err)
	}
	return h
}

// direct sets up the cluster, runs all actors and ends the history.
func (h *history) direct(c *client) {
	h.createTopics(c)
	for i := range 3 {
		tx := h.newActor(transactionalIDs[i]).transactor(transactionalIDs[i], i > 0, c.some(6*time.Second, 30*time.Second))
		targets := all(inputTopic, mixedTopic)
		if i == 2 {
			targets = all(inputTopic)
		}
		if h.faultMode == unclean {
			targets = append(targets, all(looseTopic)...)
		}
		h.begin(tx.actor, func() { tx.work(targets) })
	}
	for i := range 2 {
		id := transactionalIDs[3+i]
		// Without verification, only protocol 2 keeps a late batch out of the next transaction.
		// The pipeline's guarantee depends on that.
		pipe := &pipeline{transactor: h.newActor(id).transactor(id, i == 0 || h.hangs, 20*time.Second), consumer: h.consumer[i]}
		h.begin(pipe.actor, pipe.run)
	}
	plain, idempotent := h.newActor("plain"), h.newActor("idempotent")
	h.begin(plain.actor, func() { plain.plain(all(mixedTopic, looseTopic), false) })
	h.begin(idempotent.actor, func() { idempotent.plain(all(inputTopic, mixedTopic), true) })
	for i, committed := range []bool{true, true, false} {
		r := &consumer{client: h.newActor(fmt.Sprint("consumer-", i)), group: fmt.Sprint("group-", i), committed: committed, position: map[partition]int64{}}
		of := all(mixedTopic, looseTopic)
		if i == 0 {
			of = all(outputTopic)
		}
		h.begin(r.actor, func() { r.run(of) })
	}
	watcher := h.newActor("watcher")
	h.begin(watcher.actor, func() { watcher.watch(all(inputTopic, outputTopic, mixedTopic)) })
	disturber, meddler, manager := h.newActor("disturber"), h.newActor("meddler"), h.newActor("manager")
	h.begin(disturber.actor, disturber.disturb)
	h.begin(meddler.actor, meddler.meddle)
	h.begin(manager.actor, manager.manage)
	exporter := h.newActor("exporter")
	h.begin(exporter.actor, func() { exporter.actor.observe(&h.scrapes) })

	if h.renews {
		renewer := h.newActor("renewer")
		h.begin(renewer.actor, renewer.renew)
	}

	c.pause(c.some(60*time.Second, 150*time.Second))
	h.end(c)
}

func (h *history) newActor(name string) *client {
	return h.prepare(name, h.seed).client(h.play)
}

// end lets the cluster settle and reads the final logs.
func (h *history) end(c *client) {
	h.over = true
	c.pause(45 * time.Second) // whatever is under way
	for _, i := range h.sim.Injections() {
		if err := h.sim.Withdraw(i.ID); err != nil {
			h.t.Error(err)
		}
	}
	for _, id := range h.sim.Brokers() {
		c.bringBack(id)
	}
	for limit := h.since() + 2*time.Minute; !c.whole() && h.since() < limit; {
		c.pause(time.Second)
	}
	c.pause(45 * time.Second) // open transactions reach their timeout
	for _, at := range all(inputTopic, mixedTopic, looseTopic) {
		c.until("ends what hangs in "+at.String(), func() bool { return c.endHanging(at, 0) == nil })
	}
	// In the pipeline's partitions, only a transaction older than the pipeline's own counts as
	// hanging.
	for _, at := range append(all(outputTopic), partition{Topic: kafka.ConsumerOffsetsTopic}, partition{Topic: kafka.ConsumerOffsetsTopic, Index: 1}) {
		c.until("ends what hangs in "+at.String(), func() bool { return c.endHanging(at, time.Minute) == nil })
	}
	c.pause(3 * time.Second)
	h.drain(c)
	h.finished = true
	c.pause(10 * time.Second)
	for _, at := range all(inputTopic, outputTopic, mixedTopic, looseTopic) {
		c.until("reads "+at.String(), func() bool { return h.readLog(c, at) })
	}
	h.judgePipeline(c)
}

// until retries an action for at most two minutes.
func (c *client) until(what string, do func() bool) bool {
	for limit := c.since() + 2*time.Minute; c.since() < limit; {
		if do() {
			return true
		}
		c.pause(200 * time.Millisecond)
	}
	c.t.Errorf("%s %s: not within 2 minutes after all is well", c.name, what)
	return false
}

// drain waits until the pipeline has read everything.
func (h *history) drain(c *client) {
	c.until("waits for the pipeline", func() bool {
		offsets, err := c.committed(pipelineGroup, all(inputTopic), true)
		if err != nil {
			return false
		}
		for _, at := range all(inputTopic) {
			stable, err := c.offsetOf(at, check.LastStable, -1)
			if err != nil || max(offsets[at], 0) < stable {
				return false
			}
		}
		return true
	})
}

// readLog reads an entire partition at both isolation levels.
func (h *history) readLog(c *client, at partition) bool {
	start, err := c.offsetOf(at, check.LogStart, -1)
	if err != nil {
		return false
	}
	end, err := c.offsetOf(at, check.LogEnd, -1)
	if err != nil {
		return false
	}
	stable, err := c.offsetOf(at, check.LastStable, -1)
	if err != nil {
		return false
	}
	if stable < end {
		h.t.Errorf("%v: last stable offset %d, log end offset %d, long after all is well", at, stable, end)
	}
	log := check.Log{Start: start}
	for _, committed := range []bool{false, true} {
		for from := start; from < stable; {
			records, next, err := c.fetch(at, from, committed)
			if err != nil {
				return false
			}
			if committed {
				log.Committed = append(log.Committed, records...)
			} else {
				log.All = append(log.All, records...)
			}
			from = next
		}
	}
	h.logs[at] = log
	return true
}

// judgePipeline compares the pipeline's input and output topics.
func (h *history) judgePipeline(c *client) {
	if slices.ContainsFunc(all(inputTopic, outputTopic), h.ledger.Loose) {
		return
	}
	var committed map[partition]int64
	c.until("reads the pipeline's commits", func() bool {
		var err error
		committed, err = c.committed(pipelineGroup, all(inputTopic), true)
		return err == nil
	})
	input, output := map[partition][]check.Record{}, map[partition][]check.Record{}
	for _, at := range all(inputTopic) {
		input[at] = h.logs[at].Committed
	}
	for _, at := range all(outputTopic) {
		output[at] = h.logs[at].Committed
	}
	h.pipeline.Judge(input, committed, output)
}

// judge reports all violations.
func (h *history) judge() {
	h.ledger.Judge(h.logs)
	for _, complaints := range [][]string{h.ledger.List(), h.offsets.List(), h.pipeline.List()} {
		for i, line := range complaints {
			if i == 10 {
				h.t.Errorf("and %d complaints more", len(complaints)-i)
				break
			}
			h.t.Error(line)
		}
	}
	truth, err := oracle.Learn(h.witness.Acts())
	if err != nil {
		h.t.Error(err)
		return
	}
	judge := oracle.NewJudge(truth)
	wrong := 0
	for _, sc := range h.scrapes {
		for _, v := range judge.Judge(sc) {
			wrong++
			if wrong <= 10 {
				h.t.Errorf("oracle: %s, scraped at %v: %v", sc.Exporter, sc.At.Sub(epoch), v)
			}
		}
	}
	if wrong > 10 {
		h.t.Errorf("oracle: %d violations more", wrong-10)
	}
	if *onlySeed != 0 {
		h.t.Logf("%v of history, %d values, %d pages, %d bytes of transcript", h.since(), h.written, len(h.scrapes), h.transcript.Len())
	}
}

// createTopics creates the topics, each partition led by another broker.
func (h *history) createTopics(c *client) {
	var all []kit.Topic
	n := int32(h.seed)
	for _, t := range topics {
		var placement [][]int32
		for range t.partitions {
			replicas := []int32{n%brokers + 1, (n+1)%brokers + 1, (n+2)%brokers + 1}
			if t.name == looseTopic {
				replicas = replicas[:2]
			}
			placement = append(placement, replicas)
			n++
		}
		topic := kit.Placed(t.name, placement...)
		settings := map[string]string{"min.insync.replicas": "2"}
		if t.name == looseTopic {
			settings["min.insync.replicas"] = "1"
			settings["unclean.leader.election.enable"] = strconv.FormatBool(h.faultMode == unclean)
		}
		if h.retains && slices.Contains(retained, t.name) {
			maps.Copy(settings, retention.topics)
			h.witness.Add(oracle.Act{Kind: oracle.Retention, Topic: t.name, Sent: h.sim.Now()})
		}
		for _, name := range slices.Sorted(maps.Keys(settings)) {
			topic = topic.With(name + "=" + settings[name])
		}
		all = append(all, topic)
	}
	if h.faultMode != gentle {
		h.ledger.Loosen(partition{Topic: looseTopic})
	}
	resp, err := sendWithin[*kmsg.CreateTopicsResponse](c, 1, 7, kit.CreateTopics(all...), 30*time.Second)
	if err := kit.Created(resp, err); err != nil {
		h.t.Fatal(err)
	}
	for _, t := range resp.Topics {
		h.ids[t.Topic] = t.TopicID
	}
	c.pause(time.Second)
}
