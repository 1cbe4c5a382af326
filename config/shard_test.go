package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestShard(t *testing.T) {
	for content, want := range map[string]string{
		"{count: 3, index: 2}":                 "{2 3}",
		"{count: 12, index: kafka-2-lso-11}":   "{11 12}",
		"{count: 3, index: 3}":                 "is not below shard.count (3)",
		"{index: 1}":                           "is not below shard.count (1)",
		"{count: 3, index: '-1'}":              "must be a non-negative integer",
		"{count: 3, index: lso-7d9c5b6-x2k4p}": "must be a non-negative integer",
		"{count: 0}":                           "must be an integer from 1",

		"{count: 2}\nscope: {kind: assigned, client_id: a}": "conflicts with scope.kind",
	} {
		c, err := loadAndValidate(Sources{File: inFile(t, brokers+"shard: "+content+"\n")})
		got := fmt.Sprint(c.Shard)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", content, got, want)
		}
	}
}
