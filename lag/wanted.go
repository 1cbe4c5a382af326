package lag

import "time"

// WantedDate requests a timestamp lookup. A Dating is its result.
type WantedDate struct {
	Topic     string
	Partition int32
	Timestamp time.Time
	// Recent is an alternative to a Timestamp at the start of the log. It takes more
	// lookups but avoids old segments. It is zero for any other Timestamp.
	Recent time.Time
}

// WantedFetch asks the collector for the records of a partition from an offset on. The collector
// returns a Fetch.
type WantedFetch struct {
	Topic     string
	Partition int32
	From      Offset // below the last stable offset of the sample, unless Uncommitted
	Large     bool   // a response of the usual size was too small before

	// Uncommitted requests a read_uncommitted Fetch. From is then at or above the
	// last stable offset, and Fetch.All counts records below the high watermark.
	Uncommitted bool
	// PassAborted asks for further requests if the response has only aborted records.
	PassAborted bool
}

// WantedEnding requests the records with which a partition's LSO has moved. An Ending is its result.
type WantedEnding struct {
	Topic     string
	Partition int32
	// From is below the LSO, and not above the marker of the transaction that began at Held.
	From Offset
	// Held is the previous LSO, if a transaction was open there.
	Held OptionalInt[Offset]
}

// WantedConfirmation requests a leader check for a partition that is about to become
// Hanging or Ownerless. Lookup.Confirmed is its result.
type WantedConfirmation struct {
	Topic     string
	Partition int32

	// TransactionalID selects the coordinator to check. It is empty for Ownerless, which
	// depends on all coordinators.
	TransactionalID string
}

// Fetch is the result of one bounded Fetch request.
type Fetch struct {
	From Offset
	// Until is where the response ends: it holds every record from From up to there.
	// It equals From if the response holds nothing readable.
	Until Offset
	// Committed counts the records that a read_committed consumer gets, from From up
	// to the sample's last stable offset. All includes aborted records. Control
	// records count in neither.
	Committed, All Count
	// Empty counts the offsets from From to the first record in Committed.
	Empty Count
	// Large means that the response was too small for the batch at From.
	Large bool
	// Failed is why the records could not be counted; empty if they were. Committed is then a lower
	// bound, because the header of a batch that cannot be decoded can still prove a record.
	Failed MissKind
}

// Ending is what one bounded Fetch shows about the transactions that have just ended.
type Ending struct {
	// Failed means that the broker refused the Fetch.
	Failed bool
	// Aborted is the producer of the transaction at WantedEnding.Held, if it was aborted.
	Aborted OptionalInt[ProducerID]
	// Marked is the timestamp of that abort's marker, if the response reached it.
	Marked Optional[time.Time]
	// Committers are the producers of the committed transactional records in the response.
	Committers []ProducerID
}

// Dating is the result of a timestamp lookup: ListOffsets returns the first record
// whose timestamp is at least Asked.
type Dating struct {
	Asked time.Time
	// Offset is unknown if every record below the HWM is older than Asked.
	Offset OptionalInt[Offset]
	Dated  time.Time // the record's timestamp; only where Offset is known
}
