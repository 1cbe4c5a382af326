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
