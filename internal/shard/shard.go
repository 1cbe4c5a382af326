// Package shard assigns topics and groups to the exporters that share a cluster.
package shard

import (
	"crypto/sha256"
	"encoding/binary"
)

// A Shard is one of Count exporters, numbered from 0. The zero value owns everything.
type Shard struct{ Index, Count int }

// Partial reports whether there are other shards.
func (s Shard) Partial() bool { return s.Count > 1 }

// OwnsCluster reports whether the shard exports the series that belong to no topic or group.
func (s Shard) OwnsCluster() bool { return s.Index == 0 }

// Owns reports whether the shard exports a topic or group. The hash must never change,
// because shards of two versions run together during an upgrade.
func (s Shard) Owns(name string) bool {
	if !s.Partial() {
		return true
	}
	sum := sha256.Sum256([]byte(name))
	return binary.BigEndian.Uint64(sum[:])%uint64(s.Count) == uint64(s.Index)
}
