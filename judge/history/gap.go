package history

import "github.com/lso-exporter/lso-exporter/lag"

// A Gap is the offsets after a committed offset that Kafka has deleted.
type Gap struct {
	Partition int32
	// End is the first offset after the gap.
	End      lag.Offset
	Contents Contents
	// Inherited means that an earlier exporter may know the gap to be empty: the committed offset is older
	// than this history, which has seen no record there.
	Inherited bool
}

// Contents is what a gap held, as far as the evidence shows.
type Contents uint8

// The contents, from the most harmless.
const (
	// NoRecords: nothing was deleted, or fetches had found only markers and aborted records.
	NoRecords Contents = iota
	// LastMarker: a single offset, which is usually the last transaction marker of an idle topic. It begins no alert.
	LastMarker
	// PerhapsMarkers: the markers of several producers can explain the gap. It is at most a ticket.
	PerhapsMarkers
	// Records: a record was seen, or nothing suggests that the gap held anything else.
	Records
)

// evidence is what shows a record after a committed offset.
type evidence uint8

const (
	noEvidence     evidence = iota
	recordInferred          // from the deletion; see lag.GroupPartitionView.LostRecord
	recordSeen              // before the deletion
)

// origin is how a committed offset came into the history.
type origin uint8

const (
	commitSeen origin = iota
	foundInLog
	foundBelowLog
)

// GapOf returns the present gap of one of the subject's partitions.
func (s *Subject) GapOf(row *lag.GroupPartitionView) Gap {
	if !MayHaveLost(row) {
		return Gap{Partition: row.Partition}
	}
	committed := row.Committed.OrZero()
	return s.gap(row.Partition, committed, committed+lag.Offset(row.Lost.OrZero()))
}

// gap decides for every alert whether the deleted offsets after a committed offset held records.
//
// Without evidence of a record, 2 to lag.MostMarkers offsets may be markers if the topic has shown signs of
// transactions. An idle, empty topic shows none, so markers that expired before any exporter saw them can page.
func (s *Subject) gap(partition int32, committed, end lag.Offset) Gap {
	p := &s.readers[partition]
	g := Gap{Partition: partition, End: end, Inherited: p.origin != commitSeen && p.evidence != recordSeen}
	switch size := end - committed; {
	case size <= lag.Offset(p.empty):
		g.Contents = NoRecords
	case size == 1 && p.evidence != recordSeen:
		g.Contents = LastMarker
	case size <= lag.MostMarkers && p.evidence == noEvidence && s.transactional:
		g.Contents = PerhapsMarkers
	default:
		g.Contents = Records
	}
	return g
}

// MayHaveLost reports whether a committed offset is below the log start, and the offsets between them are
// not known to be without records. Unlike GapOf, it uses no history.
func MayHaveLost(row *lag.GroupPartitionView) bool {
	return row.Lost.OrZero() > 0 && !row.LostNoRecords
}

// KnownEmpty returns how many offsets after a committed offset are known to hold no record, whether or not
// Kafka has deleted them. The row must be one of TopicView.Partitions.
func (s *Subject) KnownEmpty(row *lag.GroupPartitionView) lag.Offset {
	if !measured(row) {
		return 0
	}
	return lag.Offset(s.readers[row.Partition].empty)
}

// MostKnownEmpty returns an upper bound of KnownEmpty for all partitions, without reading a row.
func (s *Subject) MostKnownEmpty() (most lag.Offset) {
	for i := range s.readers {
		most = max(most, lag.Offset(s.readers[i].empty))
	}
	return most
}

// showsTransactions reports whether a view has a sign that producers write to the subject's topic in transactions.
//
// The signs are an LSO below the HWM, a fetched marker, and a group that repeatedly commits all new input
// except for its last few offsets.
func (s *Subject) showsTransactions(row *lag.GroupPartitionView, log *lag.PartitionView) bool {
	seenOpen := log.Below || s.Log.BelowSeconds > 0
	staysBeforeMarkers := row.Empty > 0 || row.StopsShort
	return seenOpen || staysBeforeMarkers && !s.GroupView.CommitsLastRecord
}
