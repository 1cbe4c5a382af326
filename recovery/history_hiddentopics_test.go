package recovery_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// hiddenHistory is a hang in "orders" from offset 0, whose operator may describe another topic but not
// read it. That topic has a hang too: of a repaired transaction, or of another one.
type hiddenHistory struct {
	*numbered
	random *rand.Rand
	hidden string
	// verifies means that the brokers reject a write to a partition that its transaction has not added.
	verifies bool
	// outcome is that of the first transaction in "orders".
	outcome kgo.TransactionEndTry
	// wroteHidden means that a transaction that hangs in "orders" also hangs in the hidden topic.
	wroteHidden bool
	// plain means that nothing has happened that may leave the coordinator's log without proof.
	plain bool
}

func newHiddenHistory(t *testing.T, seed int) *hiddenHistory {
	h := &hiddenHistory{random: rand.New(rand.NewPCG(uint64(seed), 3)), hidden: "audit"}
	version, vendor := 1+seed%2, ""
	if seed%4 == 0 { // half of version 1
		vendor = "kafka-3.5"
	}
	if h.oneIn(3) {
		h.hidden = offsetsTopic
	}
	h.numbered = onVendor(t, vendor, version, "orders", "audit")
	h.verifies, h.outcome = vendor == "", kgo.TransactionEndTry(!h.oneIn(3))
	h.plain = h.verifies
	t.Logf("version %d, verification %v, commit %v, hidden %s", version, h.verifies, h.outcome, h.hidden)
	return h
}

func (h *hiddenHistory) oneIn(n int) bool { return h.random.IntN(n) == 0 }

// hangInOrders loses the markers of a transaction, which sometimes writes to the hidden topic too.
func (h *hiddenHistory) hangInOrders(how kgo.TransactionEndTry) {
	switch {
	case h.wroteHidden, h.oneIn(2):
		h.T.Log("a hang in orders")
		h.writeTo("hung", "orders")
	case !h.verifies && h.hidden != offsetsTopic:
		h.T.Log("a hang in both topics, of which the coordinator knows one")
		h.writeTo("hung", "orders")
		h.writeWithoutAdding(h.hidden, "hung")
		h.wroteHidden = true
	default:
		h.T.Log("a hang in both topics")
		h.writeTo("hung", "orders", h.hidden)
		h.wroteHidden = true
	}
	h.EndOffline(h.producer, how)
}

// hangAnother leaves a transaction hanging only in the hidden topic.
func (h *hiddenHistory) hangAnother() {
	other := *h.numbered
	if h.hidden != offsetsTopic && h.oneIn(2) {
		h.T.Log("the other hang is another application's")
		other.producer = writerOf(h.numbered.Site, "other", h.version)
	}
	other.writeTo("other", h.hidden)
	h.EndOffline(other.producer, kgo.TryCommit)
}

// play returns the flags that the operator adds to the alert's command.
func (h *hiddenHistory) play() (flags string) {
	h.hangInOrders(h.outcome)
	if h.oneIn(3) {
		h.hangInOrders(kgo.TransactionEndTry(h.oneIn(2)))
		h.plain = false
	}
	if !h.wroteHidden {
		h.hangAnother()
	}
	h.restartProducer()
	switch h.random.IntN(8) {
	case 0:
		h.T.Log("the next transaction aborts the hang in orders")
		h.endIn("orders", kgo.TryAbort)
	case 1:
		h.T.Log("only kept proof remains")
		h.Command(0, "repair --topic=orders --save --backup=proof.jsonl")
		compactStateLog(h.numbered.Site)
		flags = " --proof=proof.jsonl"
	case 2:
		h.T.Log("the operator states the outcome")
		compactStateLog(h.numbered.Site)
		flags = map[kgo.TransactionEndTry]string{kgo.TryCommit: " --commit", kgo.TryAbort: " --abort"}[h.outcome]
	case 3:
		h.T.Log("retention deletes the first record")
		deleteBefore(h.numbered.Site, "orders", 1)
	default:
		return ""
	}
	h.plain = false
	return flags
}

// run applies the alert's command twice, as a later ticket suggests.
func (h *hiddenHistory) run() {
	line := checkHang + h.play()
	stable, err := h.Admin.ListCommittedOffsets(h.T.Context(), h.hidden)
	h.Must(err)
	end, err := h.Admin.ListEndOffsets(h.T.Context(), h.hidden)
	h.Must(err)
	if stable[h.hidden][0].Offset == end[h.hidden][0].Offset {
		h.T.Fatalf("nothing hangs in %s", h.hidden)
	}
	describeOnly(h.numbered.Site, h.hidden)
	if status := h.execute(line); h.plain && !h.wroteHidden && status != 0 {
		h.T.Fatal("a correct repair has failed, although the log shows that the hidden hang is another transaction")
	}
	h.execute(line)
}

func (h *hiddenHistory) execute(line string) (status int) {
	status, stdout, stderr := h.Run(h.T.Context(), h.executing(line))
	h.T.Logf("$ %s\n%s%s[status %d]", line, stdout, stderr, status)
	mustBeReadable(h.numbered.Site, stdout+stderr)
	switch {
	case h.wroteHidden && (status == 0 || strings.Contains(stdout, didNotWriteThere)):
		h.T.Fatalf("reassured, although the transaction hangs in %s", h.hidden)
	case strings.Contains(stdout, isComplete):
		h.T.Fatalf("complete despite a hang in %s", h.hidden)
	case status == 0 && !strings.Contains(stdout, h.hidden):
		h.T.Fatalf("status 0 without a word on %s", h.hidden)
	}
	return status
}
