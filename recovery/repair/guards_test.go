package repair

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// These tests cover the pure decisions on what a repair writes, and on what it reports as a success.

var orders0, orders1 = logread.TopicPartition{Topic: "orders"}, logread.TopicPartition{Topic: "orders", Number: 1}

func ranges(t *testing.T, texts ...string) (all []Range) {
	t.Helper()
	for _, text := range texts {
		r, err := ParseRange(text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	return all
}

// hanging returns a fenced hang of producer 7 in orders-0 at offset 10, of which nothing is known.
func hanging() *Item {
	o := &evidence.Open{Subject: evidence.Subject{Partition: orders0, Producer: logread.Producer{ProducerID: 7, CurrentTxnStartOffset: 10}}}
	o.Bumped, o.Incomplete = true, true
	i := newItem(o)
	i.Verdict = lag.Hanging
	return i
}

// abortedAt10 returns the same transaction after an ABORT marker.
func abortedAt10() restore.AbortedTransaction {
	return restore.AbortedTransaction{Transaction: &backup.Transaction{Header: backup.Header{Topic: "orders", ProducerID: 7, StartOffset: 10}}}
}

func TestDoubtRefusesAMarker(t *testing.T) {
	failure := errors.New("timeout")
	for name, c := range map[string]struct {
		req    Request
		change func(*evidence.Open)
		want   *Refusal
	}{
		"a choice":                      {Request{Marker: logread.Abort}, func(*evidence.Open) {}, nil},
		"a choice after a failed read":  {Request{Marker: logread.Abort}, func(o *evidence.Open) { o.Err = failure }, ErrUnread},
		"a choice without its proof":    {Request{Marker: logread.Abort, Unreachable: failure}, func(*evidence.Open) {}, ErrProofUnread},
		"a choice for another offset":   {Request{Marker: logread.Abort, StartOffset: lag.KnownInt[int64](11)}, func(*evidence.Open) {}, ErrOtherStart},
		"an abort of committed records": {Request{Marker: logread.Abort}, func(o *evidence.Open) { o.Committed = true }, ErrContradiction},
		"a commit of aborted records":   {Request{Marker: logread.Commit}, func(o *evidence.Open) { o.Aborted = true }, ErrContradiction},
		"only some records are proven":  {Request{}, func(o *evidence.Open) { o.Committed = true }, ErrPartlyKnown},
		"the producer can still write":  {Request{Marker: logread.Commit}, func(o *evidence.Open) { o.Bumped = false }, ErrNotFenced},
	} {
		i := hanging()
		c.change(i.open)
		if _, i.Refusal = c.req.decide(i); i.Refusal != c.want {
			t.Errorf("%s: got %v, want %v", name, i.Refusal, c.want)
		}
		if err := (&Plan{request: c.req, Transactions: []*Item{i}}).ProofErr(); err != c.req.Unreachable {
			t.Errorf("%s: the error on the proof is %v", name, err)
		}
	}
}

func TestAChoiceAppliesToOneTransaction(t *testing.T) {
	for name, c := range map[string]struct {
		change          func(*Item)
		allowed, byName bool
	}{
		"no evidence":      {func(*Item) {}, false, true},
		"another producer": {func(i *Item) { i.ProducerID++ }, false, false},
		"another epoch":    {func(i *Item) { i.ProducerEpoch++ }, false, true},
		"two epochs":       {func(i *Item) { i.open.RecordEpochs = []int16{0, 1} }, false, true},
		"a shared epoch":   {func(i *Item) { i.open.Shared = true }, false, true},
	} {
		items := []*Item{hanging(), hanging()}
		items[1].open.Partition = orders1
		c.change(items[1])
		for second, want := range map[string]bool{"orders:1:11": c.allowed, "orders:1:10": c.byName} {
			if req := (Request{Marker: logread.Commit, Ranges: ranges(t, "orders:0:10", second)}); req.allowsChoice(items) != want {
				t.Errorf("%s, with %s: want %t", name, second, want)
			}
		}
	}
}

func TestARangeSelectsOnlyItsTransactions(t *testing.T) {
	for text, want := range map[string]struct{ open, aborted bool }{
		"orders:0:10": {true, true}, "orders:0:5-10": {true, true}, "orders:0:11-20": {open: true},
		"orders:0:9": {}, "orders:0:11": {}, "orders:0:5-9": {}, "orders:1:10": {}, "orders:1:5-10": {},
	} {
		req := Request{Ranges: ranges(t, text)}
		if req.reaches(hanging().open) != want.open || req.inRanges(new(abortedAt10()), restore.Search{}) != want.aborted {
			t.Errorf("%s: want %+v", text, want)
		}
	}
}

func TestAStatementCoversOnlyItsOffsets(t *testing.T) {
	suspect := &evidence.Stretch{Subject: hanging().open.Subject}
	for texts, want := range map[string]ledger.Spans{
		"orders:0:11-12 orders:1:10-20": {{First: 11, Last: 12}},
		"orders:0:11-12 orders:0:10":    {{First: 11, Last: 12}},
		"orders:0:9 orders:1:10":        nil,
	} {
		req := Request{Marker: logread.Commit, Ranges: ranges(t, strings.Fields(texts)...)}
		if got := req.statedIn(suspect); !slices.Equal(got, want) {
			t.Errorf("%s states %v, want %v", texts, got, want)
		}
	}
}

func TestDeletedRecordsFailUnlessTheyAreAccountedFor(t *testing.T) {
	type aborted = restore.AbortedTransaction
	for name, c := range map[string]struct {
		change func(*aborted)
		fails  bool
	}{
		"unknown":             {func(*aborted) {}, true},
		"saved":               {func(a *aborted) { a.Saved = true }, false},
		"given up":            {func(a *aborted) { a.Accepted = true }, false},
		"saved, but doubtful": {func(a *aborted) { a.Saved, a.Doubtful = true, ledger.Spans{{First: 11, Last: 11}} }, true},
		"another is saved":    {func(a *aborted) { a.Saved, a.StartOffset = true, 20 }, true},
	} {
		a, p := abortedAt10(), &Plan{request: Request{Ranges: ranges(t, "orders:0:10")}, duty: result.Checking}
		c.change(&a)
		p.addDeleted(p.request.Ranges, []aborted{a}, func(Range) bool { return false })
		if err := p.Conclude().Err; (err != nil) != c.fails {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestRecordsThatAreGoneCannotBeSaved(t *testing.T) {
	a := abortedAt10()
	a.Gone = true
	p := &Plan{request: Request{Save: true}, Transactions: []*Item{newAbortedItem(&a, nil)}}
	p.decideOnAborted()
	if got := p.Transactions[0].Refusal; got != ErrOriginalsGone {
		t.Errorf("the refusal is %v", got)
	}
}

func TestRecordsThatMayNeedACopyStayInThePlan(t *testing.T) {
	for reason, settled := range map[restore.Reason]bool{
		restore.Visible: true, restore.Superseded: true,
		restore.Pending: false, restore.Contested: false, restore.OffsetsOpen: false, restore.Repartitioned: false,
	} {
		i := newAbortedItem(new(abortedAt10()), nil)
		i.Restore = &restore.Item{Committed: 1, Skipped: map[restore.Reason]int{reason: 1}}
		if (Request{}).settled(i) != settled || (Request{AcceptLoss: true}).settled(i) != (reason == restore.Visible) {
			t.Errorf("wrong decision on a record that is %s", reason)
		}
	}
}

func TestARewriteThatSkipsCommittedRecordsFails(t *testing.T) {
	for reason, fails := range map[restore.Reason]bool{
		restore.Unrepaired: true, restore.Deleted: true, restore.Recreated: true, restore.Repartitioned: true, restore.Reprocessed: true,
		restore.Visible: false, restore.Aborted: false,
	} {
		if err := leftOver(&restore.Item{}, &restore.Item{Skipped: map[restore.Reason]int{reason: 1}}); (err != nil) != fails {
			t.Errorf("%s: %v", reason, err)
		}
	}
}

func TestOffsetCommitsAreRewrittenBeforeTheirOutput(t *testing.T) {
	offsets := hanging()
	offsets.Topic, offsets.open.Partition.Topic = offsetsTopic, offsetsTopic
	if first := byPartition([]*Item{hanging(), offsets})[0][0]; first != offsets {
		t.Errorf("%s comes first", first)
	}
}

func TestOnlyItsOwnVerdictMakesATransactionOwnerless(t *testing.T) {
	blocker := &lag.Blocker{Verdict: lag.Ownerless, Producer: lag.Known(lag.Producer{ID: 7, Start: lag.KnownInt[lag.Offset](10)})}
	view := &lag.View{Topics: []lag.TopicView{{Name: "orders", Partitions: []lag.PartitionView{{Blocker: blocker}}}}}
	for difference, change := range map[string]func(*Item){
		"none":      func(*Item) {},
		"topic":     func(i *Item) { i.Topic = "payments" },
		"partition": func(i *Item) { i.Partition++ },
		"producer":  func(i *Item) { i.ProducerID++ },
		"start":     func(i *Item) { i.StartOffset++ },
	} {
		i := hanging()
		i.Verdict = lag.Unknown
		change(i)
		i.adopt(view)
		if (i.Verdict == lag.Ownerless) != (difference == "none") {
			t.Errorf("difference %s: %s", difference, i.Verdict)
		}
	}
}

func TestASearchReportsItsPosition(t *testing.T) {
	var last string
	s := &search{cluster: &logread.Cluster{Source: logread.Source{Progress: func(text string) { last = text }}}}
	for tp := range s.withProgress([]logread.TopicPartition{orders0, orders1}) {
		s.cluster.Report("reading %s", tp)
	}
	if want := "searching partition 2 of 2: reading orders-1"; last != want {
		t.Errorf("got %q, want %q", last, want)
	}
}

func TestADecisionOnEndedRecordsTouchesNoOpenTransaction(t *testing.T) {
	for _, req := range []Request{{AcceptLoss: true}, {Marker: logread.Commit, Ranges: ranges(t, "orders:0:10-12")}} {
		if open := req.narrow([]*evidence.Open{hanging().open}); len(open) > 0 {
			t.Errorf("%+v selects a hang", req)
		}
	}
}

func TestAHangInThePlanExcusesNoOtherOpenTransaction(t *testing.T) {
	for _, other := range []evidence.Subject{{Partition: orders1, Producer: logread.Producer{ProducerID: 7}}, {Partition: orders0}} {
		s := &search{plan: &Plan{Transactions: []*Item{hanging()}}}
		s.collect(evidence.Scan{Open: []*evidence.Stretch{{Subject: other}}}, evidence.Window{Hung: true}, func(*evidence.Stretch) bool { return true })
		if len(s.plan.unexaminedByReason()) != 1 {
			t.Errorf("%v: unchecked are %q", other.Key(), s.plan.unexaminedByReason())
		}
	}
}

func TestASecondPlanMustTakeTheSameActionOnTheSameRecords(t *testing.T) {
	for difference, change := range map[string]func(*Item){
		"none":      func(*Item) {},
		"action":    func(i *Item) { i.Action = Abort },
		"partition": func(i *Item) { i.open.Partition = orders1 },
		"producer":  func(i *Item) { i.ProducerID++ },
		"records":   func(i *Item) { i.open.Producer.LastSequence++ },
	} {
		first, second := hanging(), hanging()
		first.Action, second.Action = Commit, Commit
		change(second)
		if got := first.agreesWith(second); got != (difference == "none") {
			t.Errorf("difference %s: agreement is %t", difference, got)
		}
	}
}
