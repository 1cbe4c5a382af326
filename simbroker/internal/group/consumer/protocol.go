package consumer

import "github.com/lso-exporter/lso-exporter/simbroker/internal/group/shard"

// Protocol serves a shard's consumer protocol groups.
type Protocol struct{ *shard.Shard }
