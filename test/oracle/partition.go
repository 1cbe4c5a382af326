package oracle

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
)

// partitionKey identifies a partition of one incarnation of a topic.
type partitionKey struct {
	topic       string
	incarnation int // counts how often the topic was re-created before
	index       int32
}

// partition models the possible offsets and leaders of a partition over time.
type partition struct {
	partitionKey
	replicas  []int32
	minInSync int
	created   window
	lossyFrom moment // from this time, records may be lost and the offsets are unknown
	// registered holds the transactions that added this partition at their coordinator.
	registered []registration
	leaderOnly []window // appends that only the leader may have, until they are replicated

	start steps // log start offset
	// startDiverged is the time from which a follower's log start offset may be below the
	// leader's, or never.
	startDiverged moment

	end  steps // log end offset, with one event per log entry
	high steps // high watermark: the same entries, when they were replicated

	// batchEnds maps each possible base offset to the highest possible end (exclusive)
	// of the batch that begins there.
	batchEnds map[int64]int64

	// delivered holds the batches that a read_committed consumer certainly gets, in order.
	delivered []written

	spans     []span
	latest    []moment // latest[i] is the latest end of spans[:i+1], which lets a search stop early
	unlocated []window // open transactions whose first offset is not known
	leaders   []possibleLeaders

	elections []window // requested by an administrator
}

// span is the part of a log from a transaction's first record to its marker. While a span
// is open, the LSO is at most the span's first offset (rules C9, C10).
type span struct {
	id     string // the producer's Act.TransactionalID
	first  int64
	opened window // when the first record was appended
	closed window // when the HWM passed the marker
	// forgotten is the time from which the leader may be unaware of this span, or never.
	forgotten moment
}

// surely returns the interval in which the span is open in every possible order of events.
func (s span) surely() (from, to moment) { return s.opened.late, min(s.closed.early, s.forgotten) }

// possibly returns the interval in which the span may be open.
func (s span) possibly() (from, to moment) { return s.opened.early, s.closed.late }

// written is a batch that a client sent. base is negative if the offset is unknown.
type written struct {
	act  Act
	base int64
	next int64
	txn  *transaction // nil if the batch is not transactional or not registered
}

// before reports whether the batch precedes the marker of t, a transaction of the same
// producer. The order is unknown for an unregistered batch that was sent while t was
// completing (rule G4).
func (w written) before(t *transaction) (before, known bool) {
	if w.txn != nil && !t.markerOnly {
		return w.txn.number <= t.number, true
	}
	sent, responded := momentOf(w.act.Sent), momentOf(w.act.Answered)
	switch {
	case responded < t.end.early || (w.txn == nil && sent < t.end.early):
		return true, true
	case sent > t.end.late:
		return false, true
	}
	return false, t.markerOnly && !t.responded
}

// txnMarker holds the possible positions of a transaction's marker in one partition.
type txnMarker struct {
	txn        *transaction
	id         string
	lo, hi     int64 // the marker's offset is in [lo, hi)
	exact      int64 // the observed offset, or -1
	candidates []int // indexes of the log entries that may be this marker
	tail       bool  // the marker may follow all known entries
	maybe      bool  // the marker may never have been written
}

// logEntry is one append of the reconstructed log.
type logEntry struct {
	next       int64
	known      int // index of the known batch; -1 for a marker or an unacknowledged record
	appended   window
	replicated window
}

const noOffsetLimit = int64(1) << 62

// rebuild reconstructs the log, and derives the LEO, the HWM and the open transactions over
// time.
func (p *partition) rebuild(f *brokerSet, acts []written, markers map[string][]int64, txns []*transaction) error {
	p.lossyFrom = min(p.lossyFrom, p.mayDivergeAt(f, acts))
	acts = slices.DeleteFunc(slices.Clone(acts), func(w written) bool { return momentOf(w.act.Sent) >= p.lossyFrom })
	known, unsure := splitKnown(acts)
	if err := p.overlap(known); err != nil {
		return err
	}
	txnMarkers := p.txnMarkers(acts, known, markers, txns)
	log := layOut(known, unsure, txnMarkers)
	p.timeEntries(f, log, known, unsure, txnMarkers)
	p.findSpans(acts, log, known, txnMarkers)
	p.batchEnds = batchEnds(log, known, unsure)
	p.delivered = slices.DeleteFunc(slices.Clone(known), func(w written) bool {
		return w.act.TransactionalID != "" && (w.txn == nil || !w.txn.committed || !w.txn.responded)
	})
	return nil
}

// batchEnds computes partition.batchEnds. Between acknowledged batches, any offset may
// begin one of the batches whose base offset is unknown.
func batchEnds(log []logEntry, known, unsure []written) map[int64]int64 {
	longest := int64(1) // a transaction marker
	for _, w := range unsure {
		longest = max(longest, w.act.Records)
	}
	ends := make(map[int64]int64, len(log))
	nextKnown := noOffsetLimit
	for _, e := range slices.Backward(log) {
		if e.known >= 0 {
			nextKnown = known[e.known].base
			ends[nextKnown] = e.next
			continue
		}
		base := e.next - 1
		ends[base] = min(base+longest, nextKnown)
	}
	return ends
}

func splitKnown(acts []written) (known, unsure []written) {
	for _, w := range acts {
		if w.base < 0 || w.act.Answered.IsZero() {
			unsure = append(unsure, w)
			continue
		}
		known = append(known, w)
	}
	slices.SortFunc(known, func(a, b written) int { return cmp.Compare(a.base, b.base) })
	return known, unsure
}

func (p *partition) overlap(known []written) error {
	for i := 1; i < len(known); i++ {
		if known[i].base < known[i-1].next {
			return fmt.Errorf("record of %s-%d: batches at %d and %d overlap", p.topic, p.index, known[i-1].base, known[i].base)
		}
	}
	return nil
}

// txnMarkers lists the partition's markers with their possible offsets. A marker follows
// the last batch of its transaction, and precedes the producer's next batch.
func (p *partition) txnMarkers(acts, known []written, markers map[string][]int64, txns []*transaction) []txnMarker {
	byID := map[string][]written{}
	for _, w := range known {
		if id := w.act.TransactionalID; id != "" {
			byID[id] = append(byID[id], w)
		}
	}
	seen := map[string]int{}
	var out []txnMarker
	for _, t := range txns {
		certain, touched := t.partitions[p.partitionKey]
		if !touched || t.end.early == never {
			continue
		}
		c := txnMarker{txn: t, id: t.id, hi: noOffsetLimit, exact: -1, maybe: !certain || (t.markerOnly && !t.responded)}
		for _, w := range byID[t.id] {
			switch before, known := w.before(t); {
			case !known:
			case before:
				c.lo = max(c.lo, w.next)
			default:
				c.hi = min(c.hi, w.base)
			}
		}
		if list := markers[t.id]; seen[t.id] < len(list) {
			c.exact = list[seen[t.id]]
			c.lo, c.hi = c.exact, c.exact+1
		}
		seen[t.id]++
		out = append(out, c)
	}
	return out
}

// layOut returns the log's entries in order: one per known batch, one per offset between
// those batches, and one per marker or record that may follow. layOut also sets each
// marker's candidate entries.
func layOut(known, unsure []written, txnMarkers []txnMarker) []logEntry {
	var log []logEntry
	var at int64
	byLo := make([]int, len(txnMarkers))
	for i := range byLo {
		byLo[i] = i
	}
	slices.SortStableFunc(byLo, func(a, b int) int { return cmp.Compare(txnMarkers[a].lo, txnMarkers[b].lo) })
	var near []int // the markers whose range contains the current offset
	gap := func(until int64) {
		for ; at < until; at++ {
			for len(byLo) > 0 && txnMarkers[byLo[0]].lo <= at {
				near = append(near, byLo[0])
				byLo = byLo[1:]
			}
			near = slices.DeleteFunc(near, func(i int) bool { return txnMarkers[i].hi <= at })
			for _, i := range near {
				txnMarkers[i].candidates = append(txnMarkers[i].candidates, len(log))
			}
			log = append(log, logEntry{next: at + 1, known: -1})
		}
	}
	for i, w := range known {
		gap(w.base)
		at = w.next
		log = append(log, logEntry{next: w.next, known: i})
	}
	last := at
	for _, c := range txnMarkers {
		last = max(last, c.exact+1)
	}
	gap(last)
	gaps := 0
	for _, e := range log {
		if e.known < 0 {
			gaps++
		}
	}
	eliminateCandidates(txnMarkers)
	behind, placeable := 0, 0
	for i := range txnMarkers {
		c := &txnMarkers[i]
		c.tail = c.exact < 0 && c.hi == noOffsetLimit
		if c.tail {
			behind++
		}
		if c.tail || len(c.candidates) > 0 {
			placeable++
		}
	}
	tailEntries := behind
	if len(unsure) == 0 {
		tailEntries = min(behind, max(0, placeable-gaps))
	}
	for _, w := range unsure {
		tailEntries += int(w.act.Records)
	}
	if tailEntries == 0 {
		for i := range txnMarkers {
			txnMarkers[i].tail = false
		}
	}
	for range tailEntries {
		at++
		log = append(log, logEntry{next: at, known: -1})
	}
	return log
}

// eliminateCandidates narrows the markers' positions. If a marker was certainly written and
// has only one candidate entry, no other marker can be that entry. Each removal can leave
// another marker with a single candidate.
func eliminateCandidates(txnMarkers []txnMarker) {
	rivals := map[int][]int{}
	var queue []int
	for i := range txnMarkers {
		for _, g := range txnMarkers[i].candidates {
			rivals[g] = append(rivals[g], i)
		}
		queue = append(queue, i)
	}
	settled := map[int]bool{}
	for len(queue) > 0 {
		c := &txnMarkers[queue[0]]
		self := queue[0]
		queue = queue[1:]
		if len(c.candidates) != 1 || c.hi == noOffsetLimit || c.maybe || settled[c.candidates[0]] {
			continue
		}
		g := c.candidates[0]
		settled[g] = true
		for _, j := range rivals[g] {
			if j == self {
				continue
			}
			txnMarkers[j].candidates = slices.DeleteFunc(txnMarkers[j].candidates, func(h int) bool { return h == g })
			queue = append(queue, j)
		}
	}
}

// timeEntries computes the windows in which each entry was appended and replicated.
func (p *partition) timeEntries(f *brokerSet, log []logEntry, known, unsure []written, txnMarkers []txnMarker) {
	appended := make([]window, len(log))
	replicated := make([]window, len(log))
	fill, lastKnown := p.gapWindows(log, unsure, txnMarkers)
	for i := range log {
		switch {
		case log[i].known >= 0:
			appended[i] = known[log[i].known].act.window()
		default:
			appended[i] = fill[i]
		}
	}
	order(appended)
	for i := range log {
		replicated[i] = window{f.unblocked(p, appended[i].early), f.replicatedBy(p, appended[i])}
		if k := log[i].known; k >= 0 && known[k].act.Acks == -1 {
			replicated[i].late = min(replicated[i].late, momentOf(known[k].act.Answered))
		}
		if log[i].known < 0 && i <= lastKnown {
			replicated[i].late = min(replicated[i].late, fill[i].late)
		}
	}
	order(replicated)
	p.leaderOnly = nil
	for i := range log {
		if k := log[i].known; k < 0 || known[k].act.Acks != -1 {
			p.leaderOnly = append(p.leaderOnly, window{appended[i].early, replicated[i].late})
		}
	}
	p.end = steps{windows: appended, reverts: never}
	p.high = steps{windows: replicated, reverts: never}
	for i := range log {
		log[i].appended, log[i].replicated = appended[i], replicated[i]
		p.end.values = append(p.end.values, log[i].next)
		p.high.values = append(p.high.values, log[i].next)
	}
}

// mayDivergeAt returns the earliest time at which a failing leader may have had a batch
// that the next leader lacks, or never. Such a batch was in flight at the failure, or was
// appended by a stale leader after a pause (rule F5).
func (p *partition) mayDivergeAt(f *brokerSet, acts []written) moment {
	if len(p.replicas) < 2 {
		return never
	}
	first := never
	for _, w := range acts {
		held := window{momentOf(w.act.Sent), momentOf(w.act.Answered)}
		switch {
		case w.base < 0 || w.act.Answered.IsZero():
			held.late = nextAcknowledged(acts, held.early)
		case w.act.Acks != -1:
			held.late = f.replicatedBy(p, held)
		}
		if f.leaderMayFail(p, held) || (w.act.Acks != -1 && f.staleLeaderMayAppend(p, w.act.window())) {
			first = min(first, held.early)
		}
	}
	return first
}

// nextAcknowledged returns the first acknowledgment of an acks=all batch that was sent
// after the given time. That batch's offset reveals which earlier batches were appended.
func nextAcknowledged(acts []written, after moment) moment {
	at := never
	for _, w := range acts {
		if w.base >= 0 && w.act.Acks == -1 && momentOf(w.act.Sent) > after {
			at = min(at, momentOf(w.act.Answered))
		}
	}
	return at
}

// leaderMayFail reports whether the partition's leader may have gone offline within w.
func (f *brokerSet) leaderMayFail(p *partition, w window) bool {
	for _, r := range p.replicas {
		for _, o := range f.outages[r] {
			if w.early <= o.down.late && w.late > o.down.early && leadersWithin(p.leaders, o.down.early, o.down.late)[r] {
				return true
			}
		}
	}
	return false
}

// staleLeaderMayAppend reports whether a request in flight within w may have waited at a
// leader that was paused and replaced. On resuming, such a broker appends queued batches
// before learning of the new leader.
func (f *brokerSet) staleLeaderMayAppend(p *partition, w window) bool {
	for _, r := range p.replicas {
		for _, o := range f.outages[r] {
			if !o.killed && !o.controlled && w.early <= o.up.late && w.late >= o.up.early && o.up.late >= f.leftISR(o).early && leadersWithin(p.leaders, o.down.early, o.down.late)[r] {
				return true
			}
		}
	}
	return false
}

// mayLose returns the earliest time at which a leader may have failed with unreplicated
// records (rule F5), or never.
func (p *partition) mayLose(f *brokerSet) moment {
	if len(p.replicas) < 2 {
		return never
	}
	first := never
	for _, r := range p.replicas {
		for _, o := range f.outages[r] {
			if !leadersWithin(p.leaders, o.down.early, o.down.late)[r] {
				continue
			}
			for _, w := range p.leaderOnly {
				if w.early <= o.down.late && w.late > o.down.early {
					first = min(first, o.down.early)
				}
			}
		}
	}
	return first
}

// gapWindows returns the append windows of the entries that are not known batches. Within
// the known log, a window covers all of the entry's candidates. After the known log,
// markers and records take the entries in order of time.
func (p *partition) gapWindows(log []logEntry, unsure []written, txnMarkers []txnMarker) (fill map[int]window, lastKnown int) {
	fill = map[int]window{}
	lastKnown = -1
	within := map[int][]window{}
	var behind []window
	markersBehind, certain := 0, true
	for i := range txnMarkers {
		c := &txnMarkers[i]
		for _, g := range c.candidates {
			within[g] = append(within[g], c.txn.end)
		}
		if c.tail {
			behind = append(behind, c.txn.end)
			markersBehind++
		}
		certain = certain && !c.maybe
	}
	for i := range log {
		if log[i].known >= 0 || len(within[i]) > 0 {
			lastKnown = i
		}
	}
	for _, w := range unsure {
		for range w.act.Records {
			behind = append(behind, window{momentOf(w.act.Sent), never})
		}
	}
	slices.SortFunc(behind, func(a, b window) int { return cmp.Compare(a.early, b.early) })
	tailEntries := len(log) - 1 - lastKnown
	exact := tailEntries == markersBehind && certain && len(unsure) == 0
	late := make([]moment, 0, len(behind))
	for _, w := range behind {
		late = append(late, w.late)
	}
	slices.Sort(late)
	for i := range log {
		if log[i].known >= 0 {
			continue
		}
		w := window{never, always}
		for _, c := range within[i] {
			w.early, w.late = min(w.early, c.early), max(w.late, c.late)
		}
		for _, u := range unsure {
			w.early, w.late = min(w.early, momentOf(u.act.Sent)), never
		}
		if i > lastKnown {
			k := i - lastKnown - 1
			w = window{always, never}
			if k < len(behind) {
				w.early = behind[k].early
			}
			if exact {
				w.late = late[k]
			}
		}
		if w.early == never { // no recorded act explains this entry
			w = window{always, never}
		}
		fill[i] = w
	}
	return fill, lastKnown
}

// findSpans computes the spans in which open transactions hold back the LSO.
func (p *partition) findSpans(acts []written, log []logEntry, known []written, txnMarkers []txnMarker) {
	entryOf := make([]int, len(known))
	for i, e := range log {
		if e.known >= 0 {
			entryOf[e.known] = i
		}
	}
	tail := window{never, never}
	for i := len(log) - 1; i >= 0 && log[i].known < 0; i-- {
		tail.early = log[i].replicated.early
	}
	ends := map[string][]txnMarker{}
	for _, c := range txnMarkers {
		ends[c.id] = append(ends[c.id], c)
	}
	for _, list := range ends {
		slices.SortStableFunc(list, func(a, b txnMarker) int { return cmp.Compare(a.txn.end.early, b.txn.end.early) })
	}
	open := map[string]span{}
	taken := map[string]int{}
	// closeSpan applies a producer's markers below an offset to that producer's open span. If
	// a marker may not have been written, the span may last until the next marker.
	closeSpan := func(id string, before int64) {
		for taken[id] < len(ends[id]) && ends[id][taken[id]].lo < before {
			c := ends[id][taken[id]]
			taken[id]++
			s, is := open[id]
			if !is {
				continue
			}
			w := closedWithin(c, log, tail)
			s.closed = window{min(s.closed.early, w.early), w.late}
			open[id] = s
			if c.txn.end.late != never || c.txn.responded {
				p.spans = append(p.spans, s)
				delete(open, id)
			}
		}
	}
	for i, w := range known {
		id := w.act.TransactionalID
		if id == "" {
			continue
		}
		if w.txn == nil && len(ends[id]) > taken[id] {
			if _, known := w.before(ends[id][taken[id]].txn); !known {
				// The batch may belong to the open span, or begin a new span.
				p.unlocated = append(p.unlocated, window{momentOf(w.act.Sent), never})
				continue
			}
		}
		closeSpan(id, w.next)
		if _, is := open[id]; !is {
			open[id] = span{id: id, first: w.base, opened: log[entryOf[i]].appended, closed: window{never, never}}
		}
	}
	ids := make([]string, 0, len(open))
	for id := range open {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for _, id := range ids {
		closeSpan(id, noOffsetLimit)
		if s, is := open[id]; is {
			p.spans = append(p.spans, s)
		}
	}
	for _, w := range acts {
		if w.act.TransactionalID != "" && (w.base < 0 || w.act.Answered.IsZero()) {
			late := never
			if w.txn != nil {
				late = w.txn.end.late
			}
			p.unlocated = append(p.unlocated, window{momentOf(w.act.Sent), late})
		}
	}
	slices.SortFunc(p.spans, func(a, b span) int { return cmp.Compare(a.first, b.first) })
	latest := always
	for _, s := range p.spans {
		latest = max(latest, s.closed.late)
		p.latest = append(p.latest, latest)
	}
}

// closedWithin returns when the HWM passed a marker. The window covers all candidate
// entries, but ends once the transaction was observed to be complete.
func closedWithin(c txnMarker, log []logEntry, tail window) window {
	w := window{never, always}
	for _, g := range c.candidates {
		w.early = min(w.early, log[g].replicated.early)
		w.late = max(w.late, log[g].replicated.late)
	}
	if c.tail {
		w.early, w.late = min(w.early, tail.early), never
	}
	if w.late == always {
		w = window{always, never}
	}
	w.early = max(w.early, c.txn.end.early)
	w.late = max(w.early, min(w.late, c.txn.end.late))
	return w
}

// markForgotten sets span.forgotten. A replica that returns after a transaction's first
// records were deleted may never learn of that transaction (rule C12).
func (p *partition) markForgotten(f *brokerSet) {
	for i := range p.spans {
		s := &p.spans[i]
		s.forgotten = never
		deleted := p.start.earliest(s.first+1, always)
		if p.start.intermediate != nil {
			deleted = always
		}
		for _, r := range p.replicas {
			for _, o := range f.outages[r] {
				if deleted != never && o.up.late >= deleted {
					s.forgotten = min(s.forgotten, max(o.up.early, deleted))
				}
			}
		}
	}
}

// active returns the spans that may be open within [s, e].
func (p *partition) active(s, e moment) []span {
	hi := sort.Search(len(p.spans), func(i int) bool { return p.spans[i].opened.early > e })
	var out []span
	for i := hi - 1; i >= 0 && p.latest[i] >= s; i-- {
		if from, to := p.spans[i].possibly(); from <= e && s <= to {
			out = append(out, p.spans[i])
		}
	}
	return out
}

// lsoMayReach reports whether the LSO may reach limit within [from, to]. That requires an
// instant at which no span below limit is certainly open.
func lsoMayReach(from, to moment, spans []span, limit int64) bool {
	var held []span
	for _, s := range spans {
		if s.first < limit {
			held = append(held, s)
		}
	}
	slices.SortFunc(held, func(a, b span) int {
		x, _ := a.surely()
		y, _ := b.surely()
		return cmp.Compare(x, y)
	})
	t := from
	for _, s := range held {
		if a, b := s.surely(); a < t && t < b {
			t = b
		}
	}
	return t <= to
}

// allowsLSO reports whether a sweep of [s, e] that read the HWM high may export the LSO v.
// The exporter computes min(HWM, max(LSO, log start)), from three separate reads in that
// order.
func (p *partition) allowsLSO(v, high int64, s, e moment) bool {
	spans := p.active(s, e)
	starts := func(v int64) bool { return p.stableAtStart(v, s, e) }
	if v == high {
		from := p.high.earliest(v, s)
		_, start := p.start.bounds(s, e)
		return lsoMayReach(from, e, spans, v) || start >= v
	}
	if v > high {
		return false
	}
	for _, sp := range spans {
		if sp.first != v && !(sp.first < v && starts(v)) {
			continue
		}
		from, to := sp.possibly()
		limit := sp.first
		if lsoMayReach(max(from, s), min(to, e), spans, limit) {
			return true
		}
	}
	for _, w := range p.unlocated {
		if w.early <= e && s <= w.late && (v == p.end.first || p.isBase(v) || starts(v)) &&
			lsoMayReach(max(w.early, s), min(w.late, e), spans, v) {
			return true
		}
	}
	return false
}

// stableAtStart reports whether a transaction that began below the log start offset may
// hold the LSO at v within [s, e]. Kafka returns the base offset of the batch that
// contains the log start offset (rule B9). The exporter raises that to the log start
// offset it has read, which has no effect if the records were deleted after that read.
func (p *partition) stableAtStart(v int64, s, e moment) bool {
	if p.start.holds(v, s, e) {
		return true
	}
	lo, hi := p.start.between(s, e)
	for i := lo; i <= hi; i++ {
		if start := p.start.value(i); v < start && start < p.batchEnds[v] {
			return true
		}
	}
	return false
}

// isBase reports whether a log entry ends just before offset v.
func (p *partition) isBase(v int64) bool {
	_, found := slices.BinarySearch(p.end.values, v)
	return found
}

// surelyBelow reports whether the last stable offset was below the high watermark
// at every moment of [s, e].
func (p *partition) surelyBelow(s, e moment) bool {
	for _, sp := range p.active(s, e) {
		from, to := sp.surely()
		least, _ := p.high.bounds(s, s)
		if from <= s && e < to && sp.first < least {
			if _, start := p.start.bounds(s, e); start <= sp.first {
				return true
			}
		}
	}
	return false
}

// possiblyBelow reports whether the LSO may have been below the HWM within [s, e].
func (p *partition) possiblyBelow(s, e moment) bool {
	_, most := p.high.bounds(s, e)
	for _, sp := range p.active(s, e) {
		if sp.first < most {
			return true
		}
	}
	for _, w := range p.unlocated {
		if w.early <= e && s <= w.late {
			return true
		}
	}
	return false
}

// below bounds the time within [s, e] for which the LSO was below the HWM.
func (p *partition) below(s, e moment) (least, most moment) {
	type stretch struct{ from, to moment }
	measure := func(list []stretch) (sum moment) {
		slices.SortFunc(list, func(a, b stretch) int { return cmp.Compare(a.from, b.from) })
		at := s
		for _, x := range list {
			from, to := max(at, x.from), min(e, x.to)
			if to > from {
				sum += to - from
				at = to
			}
		}
		return sum
	}
	var sure, maybe []stretch
	for _, sp := range p.active(s, e) {
		visible := window{p.high.earliest(sp.first+1, always), never}
		if i := sort.Search(len(p.high.values), func(i int) bool { return p.high.values[i] > sp.first }); i < len(p.high.values) {
			visible.late = p.high.windows[i].late
		}
		opened, closed := sp.surely()
		sure = append(sure, stretch{max(opened, visible.late), closed})
		maybe = append(maybe, stretch{max(sp.opened.early, visible.early), sp.closed.late})
	}
	return measure(sure), measure(maybe)
}
