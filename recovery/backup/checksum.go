package backup

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
)

// firstChecked is the first version whose lines have checksums. They cover the decoded content,
// so a tool may reformat a file. They detect damage and are no signatures.
const firstChecked = 4

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum covers all fields but the proof, which has its own.
func (h Header) checksum() string {
	h.Proof = nil
	encoded, _ := json.Marshal(h) // only a proof can be invalid
	// JSON cannot hold a name that is not UTF-8, so the checksum is that of what a reader gets.
	_ = json.Unmarshal(encoded, &h)
	encoded, _ = json.Marshal(h)
	return fmt.Sprintf("%08x", crc32.Checksum(encoded, castagnoli))
}

// checksum covers all fields, and tells null from empty.
func (r *Record) checksum() string {
	var sum uint32
	var buffer [binary.MaxVarintLen64]byte
	number := func(n int64) { sum = crc32.Update(sum, castagnoli, binary.AppendVarint(buffer[:0], n)) }
	field := func(data []byte) {
		number(lengthOf(data))
		sum = crc32.Update(sum, castagnoli, data)
	}
	number(r.Offset)
	number(r.TimestampMs)
	number(int64(r.ProducerEpoch))
	number(int64(r.Codec))
	field([]byte(r.Outcome))
	r.eachField(field)
	return fmt.Sprintf("%08x", sum)
}

// eachField visits the record's content.
func (r *Record) eachField(visit func([]byte)) {
	visit(r.Key)
	visit(r.Value)
	for _, h := range r.Headers {
		visit([]byte(h.Key))
		visit(h.Value)
	}
}

// lengthOf returns -1 for null, as Kafka does.
func lengthOf(data []byte) int64 {
	if data == nil {
		return -1
	}
	return int64(len(data))
}

// intact reports whether a line has the right checksum. An earlier version may have none. It is
// still compared if present, because the version can be what is damaged.
func intact(version int, saved string, checksum func() string) bool {
	predatesChecksums := saved == "" && version < firstChecked
	return predatesChecksums || saved == checksum()
}
