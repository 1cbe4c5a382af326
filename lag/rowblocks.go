package lag

// blockRows is the number of rows that are allocated together.
const blockRows = 2048

// rowBlocks allocates the rows of one view, which are its largest part. Go would round up
// a separate list for each group and topic by up to an eighth.
type rowBlocks struct {
	free    []GroupPartitionView
	pending int // how many rows the sample can still need
}

func newRowBlocks(s *Sample) (b rowBlocks) {
	for i := range s.Groups {
		for _, commits := range s.Groups[i].Commits {
			b.pending += len(commits.Partitions)
		}
	}
	return b
}

// take returns an empty list with room for n rows.
func (b *rowBlocks) take(n int) []GroupPartitionView {
	if n > len(b.free) {
		b.free = make([]GroupPartitionView, max(n, min(b.pending, blockRows)))
	}
	rows := b.free[:0:n]
	b.free, b.pending = b.free[n:], b.pending-n
	return rows
}
