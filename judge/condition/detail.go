package condition

import (
	"slices"
	"strconv"
	"strings"
	"time"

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
		sentences = append(sentences, "It concerns "+plural(len(numbers), "partition")+" "+enumerate(numbers, maxPartitions)+".")
	}
	if len(members) > 0 {
		sentences = append(sentences, "Assigned to "+enumerate(members, maxMembers)+".")
	}
	if n, known := g.Members.Get(); known {
		sentences = append(sentences, "The group has "+strconv.Itoa(n)+" "+plural(n, "member")+".")
	}
	return strings.Join(sentences, " ")
}

func nameMember(m *lag.Member) string {
	if m.InstanceID != "" { // Kafka keeps a static member's first address
		return text(m.ClientID) + " (instance " + text(m.InstanceID) + ")"
	}
	return text(m.ClientID) + " at " + text(strings.TrimPrefix(m.Host, "/"))
}

// NameMembers names some members for a sentence, whatever their order. It returns "" for none.
func NameMembers(members []lag.Member) string {
	names := make([]string, len(members))
	for i := range members {
		names[i] = nameMember(&members[i])
	}
	slices.Sort(names)
	return enumerate(slices.Compact(names), maxMembers)
}

func plural(n int, noun string) string {
	if n == 1 {
		return noun
	}
	return noun + "s"
}

func enumerate(items []string, limit int) string {
	if len(items) > limit {
		return strings.Join(items[:limit], ", ") + " and more"
	}
	return strings.Join(items, ", ")
}

// roughly formats a duration in whole minutes, so that a detail does not change in every sweep.
func roughly(d time.Duration) string { return exactly(d.Round(time.Minute)) }

// exactly formats a duration as the configuration file does: 45s, 1m30s, 1h.
func exactly(d time.Duration) string { return withoutZeroUnits.Replace(d.String()) }

var withoutZeroUnits = strings.NewReplacer("h0m0s", "h", "m0s", "m")
