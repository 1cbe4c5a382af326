package result

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// LongText is the length from which a text is a paragraph, which the output gives only once. It is about
// three lines of a terminal.
const LongText = 250

// A remark is the text for the entries with a state and a doubt.
type remark struct {
	state State
	doubt Doubt
	text  string
}

// remarks explain the unsettled states of an execution, in the order of the output.
var remarks = []remark{
	{state: Undelivered, text: "Consumers lack committed records"},
	{state: Exposed, text: "Aborted records got a COMMIT marker"},
	{state: Contradicted, text: "An earlier --abort withholds records, although others were called committed"},
	{state: Failed, text: "Failed"},
	{state: Refused, text: "Refused"},
	{state: Hanging, text: "Hanging"},
	{state: Open, text: "Still open, so the producer's next marker can be wrong for the records"},
	{state: Undecided, doubt: Asked, text: "You must decide"},
	{state: Undecided, doubt: LeftInBackup, text: "Some records have no copy, and remain in the backup"},
	{state: Undecided, doubt: MarkerInDoubt, text: "Kafka cannot show whether the marker is right, so compare the records with the application's log"},
	{state: OffsetsAborted, text: "The offset commits are or may be aborted, so the application may repeat their output"},
	{state: Purged, text: "Not checked, because Kafka has deleted records"},
	{state: Unchecked, text: "Not checked"},
	{state: Unread, text: "Not searched for hangs"},
}

// Text says what an execution has delivered, and what it leaves.
func (c Conclusion) Text() string {
	var left strings.Builder
	for _, remark := range remarks {
		if places := c.places(remark); places != "" {
			fmt.Fprintf(&left, "   %s: %s.\n", remark.text, places)
		}
	}
	if hidden := HiddenTopics(c.Entries); hidden != "" {
		fmt.Fprintf(&left, "   Not searched: %s.\n", hidden)
	}
	var out strings.Builder
	delivered := c.places(remark{state: Delivered})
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

// places lists the entries of a remark. One without a place has only its detail, and a partition is
// not named again beside its transactions.
func (c Conclusion) places(r remark) string {
	entries := slices.DeleteFunc(slices.Clone(c.Entries), func(e Entry) bool {
		return e.State != r.state || e.Doubt != r.doubt || e.HiddenTopic != ""
	})
	transactions := slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return e.StartOffset == nil })
	var names []string
	for _, e := range entries {
		namedAnyway := e.StartOffset == nil && e.isAmong(transactions)
		if name := cmp.Or(e.Place.String(), e.Detail); !namedAnyway && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}
