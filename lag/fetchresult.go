package lag

import "time"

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
