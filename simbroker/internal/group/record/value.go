package record

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/assignment"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/message"
)

// NewValue begins a value.
func NewValue() message.Writer {
	w := message.Writer{Flexible: true}
	w.Int16(0)
	return w
}

// ReadValue starts reading a value. It returns false for an unknown version.
func ReadValue(b []byte) (message.Reader, bool) {
	r := message.Reader{B: b, Flexible: true}
	return r, r.Int16() == 0 && r.Err == nil
}

// Read splits a record of a non-classic group into its key and a reader for its
// value, which is empty for a tombstone. It returns false for a malformed key
// or an unknown value version.
func Read(r group.Record) (ModernKey, message.Reader, bool) {
	k, err := DecodeModernKey(r.Key)
	if err != nil || r.Value == nil {
		return k, message.Reader{}, err == nil
	}
	value, known := ReadValue(r.Value)
	return k, value, known
}

// Int64Tag returns a tagged field, or nothing if v is the default.
func Int64Tag(number int, v int64) []message.Tag {
	if v == 0 {
		return nil
	}
	w := message.Writer{}
	w.Int64(v)
	return []message.Tag{{Number: number, Value: w.B}}
}

// ReadInt64Tag reads the tagged fields at the end of a value and returns the
// one with the given number.
func ReadInt64Tag(r *message.Reader, number int) int64 {
	var v int64
	r.Tags(func(n int, value message.Reader) {
		if n == number {
			v = value.Int64()
		}
	})
	return v
}

// tagTime is the tagged field of a target epoch that has its time.
const tagTime = 0

// TargetEpoch encodes the group epoch of a target assignment and the time it
// was computed, in milliseconds.
func TargetEpoch(epoch int32, at int64) []byte {
	w := NewValue()
	w.Int32(epoch)
	w.Tags(Int64Tag(tagTime, at)...)
	return w.B
}

// ReadTargetEpoch reads the output of TargetEpoch, after the version.
func ReadTargetEpoch(r *message.Reader) (epoch int32, at int64) {
	epoch = r.Int32()
	return epoch, ReadInt64Tag(r, tagTime)
}

// Target encodes a member's target assignment.
func Target(target assignment.Set) []byte {
	w := NewValue()
	WritePartitions(&w, target)
	w.Tags()
	return w.B
}
