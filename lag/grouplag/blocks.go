package grouplag

// blockLength is the number of elements that are allocated together.
const blockLength = 2048

// blocks cuts many short lists with the same lifetime from a few large arrays. Go would round up the
// size of each separate list by up to an eighth.
type blocks[T any] struct {
	free    []T
	pending int // how many elements can still be needed
}

// take returns an empty list with capacity for n elements.
func (b *blocks[T]) take(n int) []T {
	if n > len(b.free) {
		b.free = make([]T, max(n, min(b.pending, blockLength)))
	}
	list := b.free[:0:n]
	b.free, b.pending = b.free[n:], b.pending-n
	return list
}
