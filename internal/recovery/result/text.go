package result

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// remarks explain the unsettled states of an execution, in the order of the output.
var remarks = []struct {
	state State
	text  string
}{
	{Undelivered, "Consumers lack committed records"},
	{Exposed, "Aborted records got a COMMIT marker"},
	{Contradicted, "An earlier --abort withholds records, although others were called committed"},
	{Failed, "Failed"},
	{Refused, "Refused"},
	{Hanging, "Hanging"},
	{Open, "Still open, so the producer's next marker can be wrong for the records"},
	{Undecided, "You must decide"},
	{OffsetsAborted, "The offset commits are or may be aborted, so the application may repeat their output"},
	{Purged, "Not checked, because Kafka has deleted records"},
	{Unchecked, "Not checked"},
	{Unread, "Not searched for hangs"},
}

// Text says what an execution has delivered, and what it leaves.
func (c Conclusion) Text() string {
	var left strings.Builder
	for _, remark := range remarks {
		if places := c.places(remark.state); places != "" {
			fmt.Fprintf(&left, "   %s: %s.\n", remark.text, places)
		}
	}
	if hidden := HiddenTopics(c.Entries); hidden != "" {
		fmt.Fprintf(&left, "   Not searched: %s.\n", hidden)
	}
	var out strings.Builder
	delivered := c.places(Delivered)
	if delivered != "" {
		fmt.Fprintf(&out, "Delivered: %s.\n", delivered)
	}
	if left.Len() == 0 {
		return out.String()
	}
	if delivered != "" {
		out.WriteString("Do not restore the delivered records again, because consumers would receive them twice.\n")
	}
	return out.String() + "Not settled:\n" + left.String()
}

// places lists the entries with a state. One without a place has only its detail.
func (c Conclusion) places(state State) string {
	var names []string
	for _, e := range c.Entries {
		if name := cmp.Or(e.Place.String(), e.Detail); e.State == state && e.HiddenTopic == "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}
