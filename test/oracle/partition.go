package oracle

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
