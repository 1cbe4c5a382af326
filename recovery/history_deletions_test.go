package recovery_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// deletionSeeds returns the first seeds, and some that reach rare states.
func deletionSeeds() []int {
	const perOutage = 3 // an outage history takes longer
	seeds := []int{
		24,  // the backup lacks the first record
		110, // only deleted records lead to the other partition
		225, // copies deliver only the retained records
		474, // compaction leaves an empty batch
	}
	for seed := range perOutage * *outageSeeds {
		seeds = append(seeds, seed)
	}
	return slices.Compact(slices.Sorted(slices.Values(seeds)))
}

// deletionHistory is a hanging commit whose operator follows the printed advice to its end. Between any
// two steps, Kafka can delete or compact records, and the producer can end the hang in one topic.
type deletionHistory struct {
	*numbered
	random *rand.Rand
	// hung has the transaction's records, and received the offsets at which a consumer got each value.
	hung     []*kgo.Record
	received map[string]map[int64]bool
	// files are the operator's backups, and transcript is all that the commands have printed.
	files      []string
	transcript string
}

func newDeletionHistory(t *testing.T, seed int) *deletionHistory {
	h := &deletionHistory{random: rand.New(rand.NewPCG(uint64(seed), 1)), received: make(map[string]map[int64]bool)}
	h.numbered = newNumbered(t, 1+seed%2, harness.Fragile, "orders", "payments")
	h.Configure("orders", "cleanup.policy", "compact,delete")
	h.Configure("orders", "min.cleanable.dirty.ratio", "0")
	h.Configure("orders", "segment.ms", "1000")
	if h.random.IntN(4) == 0 {
		t.Log("a pod without room for a backup")
		withoutScratch(t)
	}
	h.Must(h.producer.BeginTransaction())
	for n := range 4 {
		value := fmt.Sprint("hung-", n)
		h.hung = append(h.hung, &kgo.Record{Topic: h.topics[n%2], Key: []byte(value), Value: []byte(value)})
		h.Must(h.producer.ProduceSync(t.Context(), h.hung[n]).FirstErr())
		h.received[value] = make(map[int64]bool)
	}
	h.EndOffline(h.producer, kgo.TryCommit)
	h.restartProducer()
	if h.random.IntN(4) == 0 {
		t.Log("the evidence is compacted")
		compactStateLog(h.numbered.Site)
	}
	h.replaceExporter()
	time.Sleep(40 * time.Second)
	return h
}

// consume lets a read_committed consumer catch up.
func (h *deletionHistory) consume() {
	for _, topic := range h.topics {
		for _, r := range visible(h.numbered.Site, topic, 0) {
			if offsets := h.received[string(r.Value)]; offsets != nil {
				offsets[r.Offset] = true
			}
			if len(h.received[string(r.Value)]) > 1 || string(r.Value) == "withdrawn" {
				h.T.Fatalf("%s is duplicated or exposed", r.Value)
			}
		}
	}
}

func (h *deletionHistory) missing() []*kgo.Record {
	return slices.DeleteFunc(slices.Clone(h.hung), func(r *kgo.Record) bool { return len(h.received[string(r.Value)]) > 0 })
}

func (h *deletionHistory) meanwhile() {
	topic := h.topics[h.random.IntN(2)]
	switch h.random.IntN(8) {
	case 0, 1:
		h.next(topic, "withdrawn", kgo.TryAbort)
	case 2:
		h.next(topic, "later", kgo.TryCommit)
	case 3:
		h.T.Log("the exporter is replaced")
		h.replaceExporter()
	}
	switch h.random.IntN(8) {
	case 0, 1, 2:
		h.T.Log("the consumer purges what it has read of", topic)
		stable, err := h.Admin.ListCommittedOffsets(h.T.Context(), topic)
		h.Must(err)
		deleteBefore(h.numbered.Site, topic, stable[topic][0].Offset)
	case 3:
		before := 1 + h.random.Int64N(2)
		h.T.Log("retention deletes", topic, "before offset", before)
		deleteBefore(h.numbered.Site, topic, before)
	case 4:
		h.T.Log("orders is compacted")
		for range 2 {
			h.Must(h.Client.ProduceSync(h.T.Context(), harness.Keyed("roll", "x")).FirstErr())
			time.Sleep(20 * time.Second)
		}
	}
}

func (h *deletionHistory) next(topic, value string, how kgo.TransactionEndTry) {
	h.T.Log("the next transaction in", topic, "commits:", how)
	h.Must(h.producer.BeginTransaction())
	h.Must(h.producer.ProduceSync(h.T.Context(), &kgo.Record{Topic: topic, Key: []byte(value), Value: []byte(value)}).FirstErr())
	h.End(h.producer, how)
	h.consume()
}

// step runs a command after some events. text is its output without any backup.
func (h *deletionHistory) step(line, stdin string) (status int, stdout, text string) {
	h.meanwhile()
	status, stdout, text = h.RunWith(h.T.Context(), line, stdin)
	if !strings.HasPrefix(stdout, "{") {
		text = stdout + text
	}
	h.T.Logf("$ %s\n%s[status %d]", line, text, status)
	mustBeReadable(h.numbered.Site, text)
	h.transcript += text
	if strings.Contains(line, "--execute") {
		h.consume()
	}
	return status, stdout, text
}

// statesLoss reports whether a text says that records of a topic are deleted.
func statesLoss(text, topic string) bool {
	return regexp.MustCompile(topic + `-0.*deleted|deleted.*` + topic + `-0`).MatchString(text)
}

// checkReassurance requires that a reassuring text names every record that is missing.
func (h *deletionHistory) checkReassurance(text string) {
	if !strings.Contains(text, "Nothing to repair") && !strings.Contains(text, isComplete) {
		return
	}
	for _, r := range h.missing() {
		if !statesLoss(text, r.Topic) {
			h.T.Fatalf("reassured although %s of %s is missing", r.Value, r.Topic)
		}
	}
}

// apply takes the two steps of a pod, and returns what they print.
func (h *deletionHistory) apply(command string) string {
	status, saved, text := h.step(command+" --backup=-", "")
	if status != 0 {
		return text
	}
	h.files = append(h.files, fmt.Sprint(len(h.files), ".jsonl"))
	h.Must(os.WriteFile(h.files[len(h.files)-1], []byte(saved), 0o600))
	_, _, text = h.step(command+" --backup=- --execute", saved)
	if strings.Contains(text, "on a workstation") {
		_, _, text = h.step(command+" --execute --backup="+h.files[len(h.files)-1], "")
	}
	if strings.Contains(command, "--transactional-id") || strings.Contains(text, isComplete) { // an answer covers only its ranges
		h.checkReassurance(text)
	}
	return text
}

// answers returns the plan's commands that agree with the application's log.
func (h *deletionHistory) answers(plan string) []string {
	later := regexp.MustCompile(`:0:([2-9]|\d\d)-`) // the hang has the offsets 0 and 1
	return slices.DeleteFunc(printed(plan, "--commit"), later.MatchString)
}

// fileWith returns a backup that has a record, or "".
func (h *deletionHistory) fileWith(r *kgo.Record) string {
	for _, name := range h.files {
		file, err := backup.Open(name)
		h.Must(err)
		defer file.Close()
		for _, t := range file.Transactions {
			for saved := range t.Records {
				if string(saved.Value) == string(r.Value) {
					return name
				}
			}
		}
	}
	return ""
}

// restore follows the advice to restore. The operator asks the consumers only if the advice warns of duplicates.
func (h *deletionHistory) restore() {
	records := h.hung
	if strings.Contains(h.transcript, "duplicate them") {
		records = h.missing()
	}
	for _, r := range records {
		if file := h.fileWith(r); file != "" && statesLoss(h.transcript, r.Topic) {
			h.step(fmt.Sprintf("restore --execute --include=deleted --include=unknown --backup=%s --source-topic=%s --from=%d --to=%[3]d", file, r.Topic, r.Offset), "")
		}
	}
}

func (h *deletionHistory) run() {
	const mostRounds = 8 // each event can void one plan
	check := "repair --transactional-id=app --range=" + h.topics[h.random.IntN(2)] + ":0:0 --proof=" + h.exporter.URL
	for range mostRounds {
		_, _, plan := h.step(check, "")
		h.checkReassurance(plan)
		if answers := h.answers(plan); len(answers) > 0 {
			h.apply(answers[0])
		} else if strings.Contains(plan, "To apply the plan") {
			h.apply(check)
		} else if strings.Contains(plan, "add --since") {
			check += " --since=1h"
		} else {
			break
		}
	}
	if strings.Contains(h.transcript, "restore") || strings.Contains(h.transcript, "repair-cases.md#deleted-records") {
		h.restore()
	}
	_, _, plan := h.step(check, "")
	h.checkReassurance(plan)
	for _, r := range h.missing() {
		if h.fileWith(r) != "" || !statesLoss(h.transcript, r.Topic) {
			h.T.Fatalf("the advice ends without %s of %s; received: %v", r.Value, r.Topic, h.received)
		}
	}
}
