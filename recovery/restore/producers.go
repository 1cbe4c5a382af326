package restore

// producers has the facts on the producers of one destination, by producer ID.
type producers map[int64]*producerFacts

type producerFacts struct {
	// hasBatch reports that a transactional batch of the producer was read.
	hasBatch bool
	// abortedRestore reports that the producer is a restore, and that its ABORT marker was read.
	abortedRestore bool
	// ofThisRun reports that this run has initialized the producer.
	ofThisRun bool
}

// of returns a producer's entry, which it adds if necessary.
func (p producers) of(id int64) *producerFacts {
	if p[id] == nil {
		p[id] = &producerFacts{}
	}
	return p[id]
}
