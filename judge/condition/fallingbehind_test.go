package condition

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestMoreMembersHelpUnlessEachPartitionHasItsOwn(t *testing.T) {
	a, b := &lag.Member{ID: "a"}, &lag.Member{ID: "b"}
	for second, want := range map[*lag.Member]bool{a: false, b: true, nil: false} {
		if got := OneMemberPerPartition(&lag.GroupTopicView{Partitions: []row{{Owner: a}, {Owner: second}}}); got != want {
			t.Errorf("with %v on the second partition: %t", second, got)
		}
	}
}
