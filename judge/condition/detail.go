package condition

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// hint names the likely cause.
func (c *Condition) hint(cause string) {
	c.Hint = cause
	c.Detail = strings.TrimSpace(cause + " " + c.Detail)
}

// A detail is a label value, which some Prometheus services limit. The client IDs of Kafka
// Streams have about 100 characters.
const (
	maxPartitions = 10
	maxPositions  = 6 // partitions with their offsets
	maxMembers    = 1
	maxTopics     = 3
)

// more ends a list that is cut. It does not count the rest, because each detail is a series.
const more = "more"

// owners names a group's affected partitions and the members that they are assigned to.
func owners(g *lag.GroupView, affected []*lag.GroupPartitionView) string {
	if len(affected) == 0 {
		return members(g, nil)
	}
	var numbers []string
	for _, row := range affected[:min(len(affected), maxPartitions+1)] {
		numbers = append(numbers, strconv.Itoa(int(row.Partition)))
	}
	return strings.TrimSpace("It concerns " + text.Noun(len(numbers), "partition") + " " + text.List(numbers, maxPartitions, more) + ". " + members(g, affected))
}

// Positions names some stuck partitions, and the offset that the group reads next on each. Those that have waited
// longest come first, because a record that stops a thread lets its other partitions commit now and then.
func Positions(waiting []*lag.GroupPartitionView, most int) string {
	var longest time.Duration
	for _, row := range waiting {
		longest = max(longest, row.WaitingFor)
	}
	stoppedLater := func(row *lag.GroupPartitionView) int {
		if longest-row.WaitingFor > burst {
			return 1
		}
		return 0
	}
	waiting = slices.SortedStableFunc(slices.Values(waiting), func(a, b *lag.GroupPartitionView) int { return stoppedLater(a) - stoppedLater(b) })
	var all []string
	for i, row := range waiting[:min(len(waiting), most+1)] {
		position := strconv.Itoa(int(row.Partition))
		switch committed, known := row.Committed.Get(); {
		case !known:
			position += " without a commit"
		case i == 0:
			position += " at offset " + offset(committed)
		default:
			position += " at " + offset(committed)
		}
		all = append(all, position)
	}
	return "Stuck " + text.Noun(len(all), "partition") + ": " + text.List(all, most, more) + "."
}

// members names the members to which some partitions are assigned, and counts those of their group.
func members(g *lag.GroupView, affected []*lag.GroupPartitionView) string {
	var names, sentences []string
	var previous *lag.Member
	for _, row := range affected {
		if m := row.Owner; m != nil && m != previous && len(names) <= maxMembers {
			if name := nameMember(m); !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		previous = row.Owner
	}
	if len(names) > 0 {
		sentences = append(sentences, "Assigned to "+text.List(names, maxMembers, more)+".")
	}
	if n, known := g.Members.Get(); known && (n != 1 || len(names) == 0) { // else it is named
		sentences = append(sentences, "The group has "+strconv.Itoa(n)+" "+text.Noun(n, "member")+".")
	}
	return strings.Join(sentences, " ")
}

func nameMember(m *lag.Member) string {
	if m.InstanceID != "" { // Kafka keeps a static member's first address
		return labelText(m.ClientID) + " (instance " + labelText(m.InstanceID) + ")"
	}
	return labelText(m.ClientID) + " at " + labelText(strings.TrimPrefix(m.Host, "/"))
}

// NameMembers names some members for a sentence, whatever their order. It returns "" for none.
func NameMembers(members []lag.Member) string {
	names := make([]string, len(members))
	for i := range members {
		names[i] = nameMember(&members[i])
	}
	slices.Sort(names)
	return text.List(slices.Compact(names), maxMembers, more)
}

// roughly formats a duration in whole minutes, so that a detail does not change in every sweep.
func roughly(d time.Duration) string { return text.Duration(d.Round(time.Minute)) }
