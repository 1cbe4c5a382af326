package restore

import (
	"math"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/recordbatch"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// These tests cover the pure decisions on which records get a copy, and which count as delivered.

// fixture is a run with two committed records of producer 7, at offsets 10 and 11, which were aborted.
type fixture struct {
	*run
	d     *destination
	s     *saved
	first *record
}

// otherProducer is a restore or an application that writes to the fixture's partition.
const otherProducer = 8

func newFixture() fixture {
	s := &saved{Item: &Item{Topic: "orders", ProducerID: 7, StartOffset: 10}, backup: &backup.Transaction{}, lineage: sameLog, fate: markedAbort}
	s.records = []*record{{of: s, offset: 10, selected: true}, {of: s, offset: 11, selected: true, epoch: 1}}
	d := &destination{
		Partition: &logread.Partition{}, saved: []*saved{s}, lastGap: -1,
		open: make(map[int64]*openTransaction), producers: make(producers), lastCopy: make(map[int64]int64), equal: newEqualRecords(),
	}
	d.start()
	d.equal.index(d.records)
	return fixture{&run{saved: d.saved, own: noProducer, ledger: &ledger.Ledger{}}, d, s, s.records[0]}
}

func TestOnlyItsOwnMarkerEndsASavedTransaction(t *testing.T) {
	for name, c := range map[string]struct {
		change func(fixture, *logread.Batch)
		want   fate
	}{
		"its marker":              {func(fixture, *logread.Batch) {}, markedAbort},
		"another producer's":      {func(_ fixture, b *logread.Batch) { b.ProducerID++ }, stillOpen},
		"an earlier one":          {func(_ fixture, b *logread.Batch) { b.FirstOffset = 9 }, stillOpen},
		"in another topic":        {func(f fixture, _ *logread.Batch) { f.s.lineage = unrelatedLog }, stillOpen},
		"emptied by the cleaner":  {func(_ fixture, b *logread.Batch) { b.Marker = "" }, markerLost},
		"after retention":         {func(f fixture, _ *logread.Batch) { f.d.LogStart = 13 }, markerLost},
		"after compaction":        {func(f fixture, _ *logread.Batch) { f.d.lastGap = 12 }, markerLost},
		"after recent compaction": {func(f fixture, _ *logread.Batch) { f.d.lastGap, f.d.config.DeleteRetentionMs = 12, math.MaxInt64 }, markedAbort},
	} {
		f := newFixture()
		f.s.fate = stillOpen
		marker := &logread.Batch{Batch: recordbatch.Batch{RecordBatch: kmsg.RecordBatch{ProducerID: 7, FirstOffset: 20}}, Marker: logread.Abort}
		c.change(f, marker)
		f.d.readMarker(marker)
		if f.s.fate != c.want {
			t.Errorf("%s: the fate is %d, want %d", name, f.s.fate, c.want)
		}
	}
}

// A retained original vouches for the next marker, which could otherwise be a later transaction's.
func TestOnlyAnOriginalCountsAsRetained(t *testing.T) {
	const transactional = 0x10
	for _, c := range []struct {
		offset  int64
		records int32
		want    bool
	}{{10, 1, true}, {9, 1, false}, {12, 1, false}, {10, 0, false}} {
		f := newFixture()
		f.s.fate = stillOpen
		b := &logread.Batch{Batch: recordbatch.Batch{RecordBatch: kmsg.RecordBatch{Attributes: transactional, ProducerID: 7, FirstOffset: c.offset, NumRecords: c.records}}}
		if err := f.d.readBatch(b, ledger.Entry{}); err != nil || f.s.traces.original != c.want {
			t.Errorf("%+v: retained is %t, %v", c, f.s.traces.original, err)
		}
	}
}

func TestAnEqualRecordAccountsForOneOriginal(t *testing.T) {
	for name, c := range map[string]struct {
		kind    ledger.Kind
		commits int
		local   bool
		want    [2]Reason
	}{
		"one copy of an earlier release":       {ledger.EarlierRestore, 1, true, [2]Reason{Visible, ""}},
		"two copies of an earlier release":     {ledger.EarlierRestore, 2, true, [2]Reason{Visible, Visible}},
		"an unlisted producer":                 {ledger.Unlisted, 1, true, [2]Reason{Unverified, ""}},
		"an application, which commits again":  {ledger.Unlisted, 2, true, [2]Reason{}},
		"a mirror, which writes another topic": {ledger.Unlisted, 2, false, [2]Reason{Unverified, Unverified}},
	} {
		f := newFixture() // its records are equal
		f.d.local = c.local
		for range c.commits {
			f.d.open[otherProducer] = &openTransaction{kind: c.kind, lookalikes: contentCounts{f.first.content: 1}}
			f.d.end(otherProducer, logread.Commit)
		}
		if got := [2]Reason{f.reason(f.d, f.first), f.reason(f.d, f.s.records[1])}; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestARecordWaitsForAnOpenTransactionThatDecidesOnIt(t *testing.T) {
	for want, open := range map[Reason]*openTransaction{
		Pending:   {lookalikes: contentCounts{{}: 1}},
		Contested: {values: map[int32]age{0: 20}},
		"":        {values: map[int32]age{0: 5}},
	} {
		f, c := newFixture(), &chunk{limit: math.MaxInt64}
		f.d.open[otherProducer], f.d.todo = open, slices.Clone(f.d.records)
		if got := f.pick(f.d, c); got != want || len(f.d.todo) != 2 || (len(c.parts) > 0) != (want == "") {
			t.Errorf("got %q, want %q; %d records are left, and %d partitions are written", got, want, len(f.d.todo), len(c.parts))
		}
	}
}

func TestCopiesAreCommittedOnlyIfTheLogHasThemAll(t *testing.T) {
	const own, planned = 9, 10
	for change, apply := range map[string]func(fixture){
		"none":                      func(fixture) {},
		"all copies are lost":       func(f fixture) { delete(f.d.open, own) },
		"one copy is lost":          func(f fixture) { f.d.open[own].copied-- },
		"the log was truncated":     func(f fixture) { f.d.open[own].firstOffset-- },
		"another restore has begun": func(f fixture) { f.d.lastCopy[otherProducer] = planned },
		"the originals are visible": func(f fixture) { f.s.fate = markedCommit },
	} {
		f := newFixture()
		f.own, f.d.open[own] = own, &openTransaction{firstOffset: planned, copied: 2}
		apply(f)
		if err := f.verify(t.Context(), &part{destination: f.d, records: f.d.records, planned: planned}); (err == nil) != (change == "none") {
			t.Errorf("%s: %v", change, err)
		}
	}
}

// A later run delivers what an intent lists, even after the evidence on the offset commits is gone.
func TestAnIntentLeavesOutOutputThatAwaitsADecision(t *testing.T) {
	second := lag.Known[int16](1)
	for name, c := range map[string]struct {
		change func(*saved)
		want   int64
	}{
		"aborted offsets": {func(s *saved) { s.reprocessedFrom = earliest(second, 2) }, 1},
		"open offsets":    {func(s *saved) { s.awaitsOffsetsFrom = second }, 1},
		"decided":         {func(s *saved) { s.reprocessedFrom, s.notReprocessed = second, ledger.Spans{{First: 11, Last: 11}} }, 2},
	} {
		f := newFixture()
		c.change(f.s)
		if got := f.intent(f.s).Count; got != c.want || !f.d.owes(f.s.records[1]) {
			t.Errorf("%s: the intent lists %d records, want %d, and both must stay undelivered", name, got, c.want)
		}
	}
}

func TestAnAcceptedLossCoversOneTransaction(t *testing.T) {
	for difference, i := range map[string]ledger.Intent{
		"none":        {Partition: 1, ProducerID: 7, StartOffset: 10, Finished: true},
		"partition":   {Partition: 2, ProducerID: 7, StartOffset: 10, Finished: true},
		"producer":    {Partition: 1, ProducerID: 8, StartOffset: 10, Finished: true},
		"start":       {Partition: 1, ProducerID: 7, StartOffset: 20, Finished: true},
		"interrupted": {Partition: 1, ProducerID: 7, StartOffset: 10},
	} {
		if got := intentsOn(&ledger.Ledger{Intents: []ledger.Intent{i}}, 1, 7, 10).accepted(); got != (difference == "none") {
			t.Errorf("difference %s: accepted is %t", difference, got)
		}
	}
}

func TestAPartialCopyEnclosesNothing(t *testing.T) {
	for copied, want := range map[ledger.Span]bool{{First: 10, Last: 12}: true, {First: 11, Last: 12}: false, {First: 10, Last: 11}: false} {
		if encloses(ledger.Spans{copied}, ledger.Spans{{First: 10, Last: 12}}) != want {
			t.Errorf("%v: want %t", copied, want)
		}
	}
}

func TestOnlyATrustedBackupOfATransactionDecidesOnIt(t *testing.T) {
	for flaw, change := range map[string]func(*backup.Header){
		"none":               func(*backup.Header) {},
		"version 1":          func(h *backup.Header) { h.Version = 1 },
		"another cluster":    func(h *backup.Header) { h.ClusterID = "other" },
		"another start":      func(h *backup.Header) { h.StartOffset++ },
		"it has only copies": func(h *backup.Header) { h.TransactionalID = ledger.Prefix + "copy-a" },
	} {
		saved := &backup.Transaction{Header: backup.Header{Version: backup.Version}}
		change(&saved.Header)
		if used := (Search{Saved: []*backup.Transaction{saved}}).savedAs(&logread.Cluster{}, &Claim{}) != nil; used != (flaw == "none") {
			t.Errorf("flaw %s: used is %t", flaw, used)
		}
	}
}

func TestABackupReplacesTheLogOnlyWithEveryCommittedRecord(t *testing.T) {
	const yes, no, unknown = lag.OutcomeCommitted, lag.OutcomeAborted, lag.OutcomeUnknown
	for _, c := range []struct {
		saved        []lag.Outcome // from offset 0
		proven, want ledger.Spans
		complete     bool
	}{
		{[]lag.Outcome{yes, no, yes}, nil, ledger.Spans{{}, {First: 2, Last: 2}}, true},
		{[]lag.Outcome{yes}, ledger.Spans{{Last: 1}}, ledger.Spans{{Last: 1}}, false},
		{[]lag.Outcome{yes, unknown}, ledger.Spans{{Last: 1}}, ledger.Spans{{Last: 1}}, false},
		{[]lag.Outcome{unknown}, nil, nil, false},
	} {
		saved := &backup.Transaction{Records: func(yield func(backup.Record, error) bool) {
			for offset, outcome := range c.saved {
				if !yield(backup.Record{Outcome: outcome, Record: logread.Record{Offset: int64(offset)}}, nil) {
					return
				}
			}
		}}
		claim := &Claim{committed: c.proven}
		labelled, last, err := outcomesIn(saved)
		if complete := claim.adopt(labelled, last); err != nil || complete != c.complete || !slices.Equal(claim.committed, c.want) {
			t.Errorf("%+v: got %t, %v, %v", c, complete, claim.committed, err)
		}
	}
}

func TestUnknownRecordsStayDoubtfulUnlessProofShowsTheEndOfTheHang(t *testing.T) {
	for _, c := range []struct {
		marker                      logread.Marker
		unbroken, decided, doubtful bool
	}{{logread.Abort, true, true, false}, {logread.Abort, true, false, true}, {logread.Abort, false, true, true}, {logread.Commit, true, true, true}} {
		claim := &Claim{Judged: &evidence.Judgement{Marker: c.marker, Unbroken: c.unbroken, Ranges: []evidence.Proven{{Outcome: lag.OutcomeUnknown, Last: 1}}}}
		claim.combine(evidence.Recollection{Decided: c.decided}, sources{})
		if (len(claim.doubtful) > 0) != c.doubtful {
			t.Errorf("%+v: doubtful are %v", c, claim.doubtful)
		}
	}
}

func TestAnIntentIsSelectedByItsTransactionalID(t *testing.T) {
	known := intents{{TransactionalID: ledger.DigestOf("app")}}
	for id, want := range map[string]bool{"app": true, "other": false} {
		if (Search{TransactionalIDs: []string{id}}).selects(&AbortedTransaction{Transaction: &backup.Transaction{}}, known) != want {
			t.Errorf("%s: want %t", id, want)
		}
	}
}

func TestAnAuditKeepsTheRecordsBeyondItsWindow(t *testing.T) {
	f, c := newFixture(), &Claim{committed: ledger.Spans{{First: 10, Last: 14}}}
	for _, r := range f.s.records {
		f.d.deliver(r)
	}
	c.narrow(&window{destination: f.d, saved: f.s, beyond: 3})
	if want := (ledger.Spans{{First: 12, Last: 14}}); !slices.Equal(c.committed, want) || c.resume != 0 {
		t.Errorf("%v are left, and the search for their copies begins at %d", c.committed, c.resume)
	}
}

func TestATransactionDeliversOnlyWhatItHasCopied(t *testing.T) {
	var open openTransaction
	open.addCopy(10)
	open.addCopy(12)
	if !open.mayCopy(&record{offset: 12}) || open.mayCopy(&record{offset: 11}) {
		t.Errorf("the copies are %v", open.copies)
	}
}

func TestRecordsThatDifferAreNoCopies(t *testing.T) {
	var topic logread.TopicConfig
	for _, other := range []logread.Record{{TimestampMs: 1}, {Key: []byte{}}, {Value: []byte{}}} {
		if hashContent(other, topic) == hashContent(logread.Record{}, topic) {
			t.Errorf("%#v equals a tombstone without a key", other)
		}
	}
}

func TestACopySupersedesOlderValuesOfItsKey(t *testing.T) {
	f := newFixture()
	f.d.config.Compacted, f.d.newest = true, []age{noValue}
	f.d.deliver(f.s.records[1])
	if got := f.reason(f.d, f.first); got != Superseded {
		t.Errorf("the older value has the reason %q", got)
	}
}

func TestOnlyCommittedRecordsAreAnnounced(t *testing.T) {
	f := newFixture()
	f.first.outcome, f.s.records[1].outcome = withdrawn, undecided
	if i := f.intent(f.s); i.Count > 0 || f.d.owes(f.first) {
		t.Errorf("the intent is %+v", i)
	}
}

func TestUncommittedCopiesSettleNothing(t *testing.T) {
	c := &Claim{}
	digest := partitionDigest("", "", c.TopicPartition())
	running := ledger.Entry{Manifest: ledger.Manifest{{Source: digest, Destination: digest, Originals: ledger.Spans{{Last: 1}}}}}
	l := &ledger.Ledger{Producers: map[int64]ledger.Entry{otherProducer: running}}
	if copied := c.sources(&logread.Cluster{}, l, nil, evidence.Limits{}).copied; len(copied) > 0 {
		t.Errorf("%v count as copied", copied)
	}
}

func TestDeletedRecordsStayDoubtful(t *testing.T) {
	c := &Claim{marker: logread.Abort, doubtful: ledger.Spans{{Last: 1}}}
	if err := c.narrowDoubt(t.Context(), &logread.Partition{LogStart: 5}, evidence.Recollection{}, sources{}); err != nil || len(c.doubtful) != 1 {
		t.Errorf("doubtful are %v, %v", c.doubtful, err)
	}
}
