package table

import (
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

func TestWhenStateEnds(t *testing.T) {
	partitions := []lag.Partition{{Number: 0}, {Number: 7}}
	failed := lagtest.Sample(10, nil)
	failed.Missed = []lag.Miss{{Kind: lag.MissTimeout}}
	for reason, c := range map[string]struct {
		samples []lag.Sample
		kept    bool
	}{
		"the topic stays":               {nil, true},
		"it is re-created":              {[]lag.Sample{lagtest.Sample(10, lagtest.Topic(2, partitions...))}, false},
		"its ID is unknown for a while": {[]lag.Sample{lagtest.Sample(10, lagtest.Topic(0, partitions...))}, true},
		"another partition is omitted":  {[]lag.Sample{lagtest.Sample(10, lagtest.Topic(1, partitions[1]))}, true},
		"this partition is omitted":     {[]lag.Sample{lagtest.Sample(10, lagtest.Topic(1, partitions[0]))}, false},
		"it is deleted":                 {[]lag.Sample{lagtest.Sample(10, nil)}, false},
		"it is unreadable":              {[]lag.Sample{lagtest.Sample(10, []lag.Topic{{Name: "t", Unreadable: true}})}, true},
		"no broker responds":            {slices.Repeat([]lag.Sample{{}}, grace+1), true},
		"an error may hide it":          {slices.Repeat([]lag.Sample{failed}, grace), true},
		"that error lasts":              {slices.Repeat([]lag.Sample{failed}, grace+1), false},
	} {
		var table Table[struct{}, bool]
		whole := lagtest.Sample(0, lagtest.Topic(1, partitions...))
		table.Follow(&whole)
		*table.Topic("t").Partition(7) = true
		for _, s := range append(c.samples, whole) {
			table.Follow(&s)
		}
		if kept := *table.Topic("t").Partition(7); kept != c.kept {
			t.Errorf("%s: kept is %t", reason, kept)
		}
	}
}
