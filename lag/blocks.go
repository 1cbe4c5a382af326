package lag

// blockLength is the number of elements that are allocated together.
const blockLength = 2048

// blocks allocates many short lists that die together. Go would round up each one by up to
// an eighth.
type blocks[T any] struct {
	free    []T
	pending int // how many elements can still be needed
}

// take returns an empty list with room for n elements.
func (b *blocks[T]) take(n int) []T {
	if n > len(b.free) {
		b.free = make([]T, max(n, min(b.pending, blockLength)))
	}
	list := b.free[:0:n]
	b.free, b.pending = b.free[n:], b.pending-n
	return list
}
