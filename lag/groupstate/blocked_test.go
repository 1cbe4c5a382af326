package groupstate

import (
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A blocked __consumer_offsets partition blocks the groups that it stores,
// whatever topics they read.
func TestBlockerBlocksTheGroupsOfItsCoordinatorPartition(t *testing.T) {
	partitions := make([]lag.PartitionView, 50)
	for i := range partitions {
		partitions[i] = lag.PartitionView{Number: int32(i)}
	}
	partitions[9].Blocker, partitions[14].Blocker = &lag.Blocker{}, &lag.Blocker{}
	v := lag.View{
		Topics: []lag.TopicView{{Name: "__consumer_offsets", Partitions: partitions}},
		Groups: []lag.GroupView{{Name: "a"}, {Name: "billing"}, {Name: "zzzzzz", Type: lag.ShareGroup}},
	}
	SetBlockedGroups(&v)
	if got, want := partitions[9].Blocker.Groups, []string{"billing"}; !slices.Equal(got, want) {
		t.Errorf("9 holds %v, want %v", got, want)
	}
	if got, want := partitions[14].Blocker.Groups, []string{"zzzzzz"}; !slices.Equal(got, want) {
		t.Errorf("14 holds %v, want %v", got, want)
	}
}
