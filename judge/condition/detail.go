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
	maxMembers    = 1
	maxTopics     = 3
)

// more ends a list that is cut. It does not count the rest, because each detail is a series.
const more = "more"

// owners names a group's affected partitions and the members that they are assigned to.
func owners(g *lag.GroupView, affected []*lag.GroupPartitionView) string {
	var numbers, members, sentences []string
	var previous *lag.Member
	for _, row := range affected {
		if len(numbers) <= maxPartitions {
			numbers = append(numbers, strconv.Itoa(int(row.Partition)))
		}
		if m := row.Owner; m != nil && m != previous && len(members) <= maxMembers {
			if member := nameMember(m); !slices.Contains(members, member) {
				members = append(members, member)
			}
		}
		previous = row.Owner
	}
	if len(numbers) > 0 {
		sentences = append(sentences, "It concerns "+text.Noun(len(numbers), "partition")+" "+text.List(numbers, maxPartitions, more)+".")
	}
	if len(members) > 0 {
		sentences = append(sentences, "Assigned to "+text.List(members, maxMembers, more)+".")
	}
	if n, known := g.Members.Get(); known {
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
