package lag

import "unicode/utf16"

// CoordinatorPartition returns a group's partition of __consumer_offsets, or a
// transactional ID's partition of __transaction_state: the absolute value of Java's
// String.hashCode, modulo the partition count. That partition's leader is the
// coordinator.
func CoordinatorPartition(name string, partitions int) int32 {
	hash := int32(0)
	for _, unit := range utf16.Encode([]rune(name)) {
		hash = 31*hash + int32(unit)
	}
	switch {
	case hash == -1<<31:
		hash = 0
	case hash < 0:
		hash = -hash
	}
	return hash % int32(partitions)
}
