package restore

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// fingerprint is a truncated SHA-256.
type fingerprint [16]byte

func keyFingerprint(key []byte) fingerprint {
	sum := sha256.Sum256(key)
	return fingerprint(sum[:])
}

// contentHash is a SHA-256 truncated to 80 bits. If ten million saved records are compared with
// a billion others, the probability of a false match is below one in a hundred million.
type contentHash [10]byte

// hashContent covers what a copy has in common with its original.
func hashContent(r logread.Record, topic logread.TopicConfig) contentHash {
	h := sha256.New()
	var buffer [sha256.Size]byte
	number := func(n int64) { h.Write(binary.AppendVarint(buffer[:0], n)) }
	field := func(b []byte) {
		if b == nil {
			number(-1)
			return
		}
		number(int64(len(b)))
		h.Write(b)
	}
	if !topic.LogAppendTime {
		number(r.TimestampMs)
	}
	field(r.Key)
	field(r.Value)
	for _, header := range r.Headers {
		field([]byte(header.Key))
		field(header.Value)
	}
	return contentHash(h.Sum(buffer[:0]))
}

// partitionDigest identifies a log across re-creations of its topic.
func partitionDigest(clusterID, topicID string, tp logread.TopicPartition) ledger.Digest {
	return ledger.DigestOf(clusterID, topicID, tp.String())
}
