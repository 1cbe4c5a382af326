// Package record encodes the common parts of __consumer_offsets records (rule H1): the
// keys, and the value fields that several protocols write. The offsets package and
// each protocol's package encode their own values.
package record

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/message"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Key is a decoded record key. It is an offset key if its partition has a
// topic, and otherwise a classic group key.
type Key struct {
	Group     string
	Partition kafka.TopicPartition
}

// DecodeKey decodes a key. known is false for an unsupported key type, which
// the loader skips.
func DecodeKey(b []byte) (k Key, known bool, err error) {
	r := message.Reader{B: b}
	switch r.Int16() {
	case OldOffset, Offset:
		k.Group = r.String()
		k.Partition = kafka.TopicPartition{Topic: r.String(), Partition: r.Int32()}
	case Classic:
		k.Group = r.String()
	default:
		return Key{}, false, r.Err
	}
	return k, true, r.Err
}

// OffsetKey returns the key of a group's committed offset for a partition.
func OffsetKey(groupID string, tp kafka.TopicPartition) []byte {
	w := message.Writer{}
	w.Int16(Offset)
	w.String(groupID)
	w.String(tp.Topic)
	w.Int32(tp.Partition)
	return w.B
}

// ClassicKey returns the key of a classic group.
func ClassicKey(groupID string) []byte {
	w := message.Writer{}
	w.Int16(Classic)
	w.String(groupID)
	return w.B
}

// ModernKey is a decoded key of a record of KIP-848, 932 or 1071.
type ModernKey struct {
	Kind   int16
	Group  string
	Member string // or the regular expression
}

// GroupKey returns the key of a type that names no member.
func GroupKey(kind int16, groupID string) []byte {
	w := message.Writer{}
	w.Int16(kind)
	w.String(groupID)
	return w.B
}

// MemberKey returns a key that names a member, or a regular expression.
func MemberKey(kind int16, groupID, member string) []byte {
	w := message.Writer{B: GroupKey(kind, groupID)}
	w.String(member)
	return w.B
}

// DecodeModernKey reads a key of a given type.
func DecodeModernKey(b []byte) (ModernKey, error) {
	r := message.Reader{B: b}
	k := ModernKey{Kind: r.Int16(), Group: r.String()}
	if NamesMember(k.Kind) {
		k.Member = r.String()
	}
	return k, r.Err
}
