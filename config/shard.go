package config

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"

	"github.com/lso-exporter/lso-exporter/internal/shard"
)

// Shard is this exporter's Index among the Count exporters that share a cluster.
type Shard = shard.Shard

const maxShards = 1024

// ordinal matches a number, or the name of a StatefulSet's pod.
var ordinal = regexp.MustCompile(`^(?:[a-z0-9][-.a-z0-9]*-)?(\d{1,4})$`)

var shardSettings = []setting{
	fixed(setting{
		key: "shard.count", flag: "shard.count", kind: textKind, placeholder: "NUMBER",
		help: "Number of exporters that share the cluster by hash of topic and group name, from 1 to 1024.",
		set: func(c *Config, texts []string) error {
			n, err := strconv.Atoi(texts[0])
			if err != nil || n < 1 || n > maxShards {
				return fmt.Errorf("must be an integer from 1 to %d", maxShards)
			}
			c.Shard.Count = n
			return nil
		},
		get: func(c *Config) []string { return []string{strconv.Itoa(c.Shard.Count)} },
	}),
	fixed(setting{
		key: "shard.index", flag: "shard.index", kind: textKind, placeholder: "NUMBER|POD",
		help: "Index of this exporter, starting at 0, or a StatefulSet pod name that ends in it. Shard 0 also exports the cluster-wide series.",
		set: func(c *Config, texts []string) (err error) {
			match := ordinal.FindStringSubmatch(texts[0])
			if match == nil {
				return errors.New("must be a non-negative integer or a pod name such as lso-exporter-2")
			}
			c.Shard.Index, err = strconv.Atoi(match[1])
			return err
		},
		get: func(c *Config) []string { return []string{strconv.Itoa(c.Shard.Index)} },
	}),
}

func (c *Config) checkShard(complain func(key, fault string)) {
	if c.Shard.Index >= c.Shard.Count {
		complain("shard.index", fmt.Sprintf("is not below shard.count (%d); number the shards from 0, or raise the count", c.Shard.Count))
	}
	if c.Shard.Partial() && c.Scope.Kind != ScopeAll {
		complain("shard.count", fmt.Sprintf("conflicts with scope.kind %s; remove one of the two", c.Scope.Kind))
	}
}
