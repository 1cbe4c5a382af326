package recovery_test

import (
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

const offsetsTopic = "__consumer_offsets"

// answerHistory is a hang in three topics, and sometimes in its offset commits. The next transaction ends
// it in some of them. The operator can begin with a wrong --abort, and then repairs it piece by piece.
// In each topic, the hanging record has the offset 0 and the value "hung".
type answerHistory struct {
	*numbered
	random *rand.Rand
	// outcome is the hanging transaction's, and proven means that Kafka still shows it.
	outcome kgo.TransactionEndTry
	proven  bool
	// parts has the topics, and any offset commits.
	parts []string
	// endedAs has the parts that the next transaction has ended.
	endedAs map[string]kgo.TransactionEndTry
	// reprocessed means that the application has produced the output again, in other partitions.
	reprocessed bool
	// wronglyAborted has the parts of the wrong answer, and givenUp those of an --accept-loss.
	wronglyAborted, givenUp []string
}

func newAnswerHistory(t *testing.T, seed int) *answerHistory {
	h := &answerHistory{random: rand.New(rand.NewPCG(uint64(seed), 2)), endedAs: make(map[string]kgo.TransactionEndTry)}
	h.numbered = newNumbered(t, 1+seed%2, harness.Fragile, "orders", "payments", "refunds")
	h.outcome, h.proven, h.parts = kgo.TransactionEndTry(!h.oneIn(4)), h.oneIn(2), slices.Clone(h.topics)
	if h.oneIn(2) {
		h.parts = append(h.parts, offsetsTopic)
	}
	h.writeTo("hung", h.parts...)
	h.EndOffline(h.producer, h.outcome)
	h.restartProducer()
	for _, part := range h.parts[1:] {
		if h.oneIn(3) {
			h.endedAs[part] = kgo.TransactionEndTry(h.oneIn(3))
			h.writeTo("next", part)
			h.End(h.producer, h.endedAs[part])
		}
	}
	time.Sleep(time.Second)
	if !h.proven {
		compactStateLog(h.numbered.Site)
	}
	h.reprocessed = h.outcome == kgo.TryCommit && h.lostOffsets() && h.oneIn(2)
	t.Logf("version %d, commit %v, proven %v, parts %v, next commits %v, reprocessed %v", h.version, h.outcome, h.proven, h.parts, h.endedAs, h.reprocessed)
	return h
}

func (h *answerHistory) oneIn(n int) bool { return h.random.IntN(n) == 0 }

// writeTo begins a transaction with a record in each topic, or an offset commit.
func (n *numbered) writeTo(value string, topics ...string) {
	n.Must(n.producer.BeginTransaction())
	for _, topic := range topics {
		if topic != offsetsTopic {
			n.Must(n.producer.ProduceSync(n.T.Context(), &kgo.Record{Topic: topic, Key: []byte(value), Value: []byte(value)}).FirstErr())
			continue
		}
		if len(topics) == 1 { // the client ends only a transaction with a record
			n.Create("elsewhere", []int32{1})
			n.Must(n.producer.ProduceSync(n.T.Context(), harness.Record("elsewhere", 0, value)).FirstErr())
		}
		commitInput(n.Site, n.producer, "orders", 1)
	}
}

func (h *answerHistory) lostOffsets() bool {
	how, ended := h.endedAs[offsetsTopic]
	return (ended && how == kgo.TryAbort) || slices.Contains(h.wronglyAborted, offsetsTopic)
}

// observation is what a read_committed consumer sees of the hanging transaction.
type observation struct{ open, received, lost, exposed []string }

func (h *answerHistory) observe() (o observation) {
	stable, err := h.Admin.ListCommittedOffsets(h.T.Context(), h.parts...)
	h.Must(err)
	for _, part := range h.parts {
		times := 0
		for _, r := range visible(h.numbered.Site, part, 0) {
			if string(r.Value) == "hung" {
				times++
			}
		}
		needed := h.outcome == kgo.TryCommit && !slices.Contains(h.givenUp, part)
		switch {
		case times > 1:
			h.T.Fatalf("%s has a duplicate", part)
		case stable[part][0].Offset == 0:
			o.open = append(o.open, part)
		case part == offsetsTopic: // the next transaction overwrites any offset commit that it exposes
		case times == 1 && h.outcome == kgo.TryAbort:
			o.exposed = append(o.exposed, part)
		case times == 1:
			o.received = append(o.received, part)
		case needed:
			o.lost = append(o.lost, part)
		}
	}
	return o
}

// claims is what an execution has said, in either output format.
type claims struct {
	status int
	// log has all of the output, and conclusion only what follows the plan.
	log, conclusion string
	complete        bool
	delivered       string
}

var (
	deliveredLine = regexp.MustCompile(`(?m)^Delivered: .*`)
	outputMarker  = regexp.MustCompile(`Wrote the COMMIT marker for producer \d+ in [a-z]`)
)

func (h *answerHistory) claimsOf(line string) claims {
	asJSON := h.oneIn(2)
	if asJSON {
		line += " --output=json"
	}
	status, stdout, stderr := h.Run(h.T.Context(), h.executing(line))
	h.T.Logf("$ %s\n%s%s[status %d]", line, stdout, stderr, status)
	if !asJSON {
		mustBeReadable(h.numbered.Site, stdout+stderr)
	}
	c := claims{status: status, log: stdout + stderr}
	if !asJSON || stdout == "" {
		_, c.conclusion, _ = strings.Cut(stdout, "Records saved")
		c.complete, c.delivered = strings.Contains(stdout, isComplete), deliveredLine.FindString(stdout)
		return c
	}
	var document struct {
		Complete   bool
		Partitions []struct{ Topic, State string }
	}
	h.Must(json.Unmarshal([]byte(stdout), &document))
	c.complete = document.Complete
	for _, p := range document.Partitions {
		if p.State == "delivered" {
			c.delivered += p.Topic
		} else if p.State != "settled" {
			c.conclusion += p.Topic
		}
	}
	return c
}

// execute runs a command that agrees with the application's log, and checks what it claims.
func (h *answerHistory) execute(line string) {
	c := h.claimsOf(line)
	if !strings.Contains(c.log, "Records saved") {
		return
	}
	if strings.HasSuffix(line, "--accept-loss") {
		for _, r := range printedRange.FindAllStringSubmatch(line, -1) {
			h.givenUp = append(h.givenUp, r[1])
		}
	}
	o := h.observe()
	wrong := slices.Concat(o.open, o.lost, o.exposed)
	if c.complete && (len(wrong) > 0 || c.status != 0) {
		h.T.Fatalf("complete despite %+v", o)
	}
	mayDuplicate := h.lostOffsets() && outputMarker.MatchString(c.log)
	if mayDuplicate && !strings.Contains(c.log, "duplicates its output") {
		h.T.Fatal("no warning of duplicates")
	}
	if mayDuplicate && h.reprocessed && c.complete {
		h.T.Fatal("complete despite duplicates")
	}
	if c.status == 0 && h.mustFail(line, o) {
		h.T.Fatalf("status 0 despite %+v", o)
	}
	for _, part := range wrong {
		if !strings.Contains(c.conclusion, part) || strings.Contains(c.delivered, part) {
			h.T.Fatalf("the conclusion hides %s in %+v", part, o)
		}
	}
	if len(wrong) > 0 || h.hasUnjudgedPart() {
		return
	}
	if c.status != 0 || !(c.complete || mayDuplicate) {
		h.T.Fatalf("a correct repair has the status %d, and complete is %v", c.status, c.complete)
	}
}

// mustFail reports whether the command can know of the damage.
func (h *answerHistory) mustFail(line string, o observation) bool {
	switch {
	case printedRange.MatchString(line): // it vouches only for its offsets
		return false
	case h.proven:
		return len(o.lost)+len(o.exposed) > 0
	}
	isWrong := func(part string) bool { return slices.Contains(h.wronglyAborted, part) }
	// Under version 1, only a reversed answer links the partitions.
	linked := h.version == 2 || slices.ContainsFunc(o.received, isWrong)
	return linked && slices.ContainsFunc(o.lost, isWrong)
}

// hasUnjudgedPart reports whether the next transaction has ended output of unknown outcome with the right
// marker. Consumers then lack nothing, but Kafka cannot show that.
func (h *answerHistory) hasUnjudgedPart() bool {
	return !h.proven && slices.ContainsFunc(h.topics, func(topic string) bool {
		how, ended := h.endedAs[topic]
		return ended && how == h.outcome
	})
}

func (h *answerHistory) answer() string {
	if h.outcome == kgo.TryCommit {
		return "--commit"
	}
	return "--abort"
}

func (h *answerHistory) abortWrongly() {
	line := "repair --abort"
	for _, part := range h.observe().open {
		if part == "orders" || !h.oneIn(4) {
			h.wronglyAborted = append(h.wronglyAborted, part)
			line += " --range=" + part + ":0:0"
		}
	}
	h.claimsOf(line)
}

// repairAPiece runs a command that may select only a part of the transaction.
func (h *answerHistory) repairAPiece() {
	selections := []string{
		"--all", "--transactional-id=app", "--topic=T", "--topic=T --partition=0 --start-offset=0",
		"--range=T:0:0", "--range=T:0:0-0", "--transactional-id=app --range=T:0:0", "--topic=T --range=T:0:0",
	}
	line := "repair " + strings.ReplaceAll(selections[h.random.IntN(len(selections))], "T", h.topics[h.random.IntN(len(h.topics))])
	if !h.proven && !h.reprocessed {
		line += " " + h.answer()
	}
	h.execute(line)
}

// nextStep returns the command that a plan leads to, or "".
func (h *answerHistory) nextStep(plan string) string {
	answers := printed(plan, h.answer())
	if h.reprocessed || len(answers) == 0 {
		answers = slices.Concat(printed(plan, "--accept-loss"), answers)
	}
	switch {
	case len(answers) > 0:
		return answers[0]
	case strings.Contains(plan, "To apply the plan"):
		return checkHang
	}
	return ""
}

// awaitsCorrection reports whether the wrong --abort is the only answer so far. No plan can doubt it then.
func (h *answerHistory) awaitsCorrection() bool {
	byOperator := func(part string) bool { return h.endedAs[part] != kgo.TryCommit }
	return len(h.wronglyAborted) > 0 && !slices.ContainsFunc(h.observe().received, byOperator)
}

func (h *answerHistory) run() {
	const mostRounds = 8 // each part can take two commands
	if !h.proven && h.outcome == kgo.TryCommit && !h.reprocessed && !h.oneIn(3) {
		h.abortWrongly()
	}
	for range h.random.IntN(4) {
		h.repairAPiece()
	}
	for range mostRounds {
		_, plan, _ := h.Run(h.T.Context(), checkHang)
		h.T.Log(plan)
		switch step := h.nextStep(plan); {
		case step != "":
			h.execute(step)
		case h.awaitsCorrection():
			h.execute(checkHang + " --commit")
		default:
			if o := h.observe(); len(o.open)+len(o.lost) > 0 {
				h.T.Fatalf("the advice ends with %+v", o)
			}
			return
		}
	}
	h.T.Fatal("the advice does not end")
}
