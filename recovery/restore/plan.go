package restore

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// Request is the operator's input.
type Request struct {
	Transactions []*backup.Transaction
	// Topic replaces the saved topic, if set.
	Topic string
	// SourceTopic, SourcePartition, ProducerID, From and To select saved records, if set. The
	// offsets are inclusive.
	SourceTopic     string
	SourcePartition lag.Optional[int32]
	ProducerID      lag.OptionalInt[int64]
	From, To        lag.OptionalInt[int64]
	// Kept is proof from earlier, or nil. It decides on records that were saved as unknown.
	Kept *proof.Set
	// Include lists the reasons to override.
	Include []Reason
	// NotReprocessed overrides the reason Reprocessed for some records.
	NotReprocessed map[*backup.Transaction]ledger.Spans
	// Abort makes the restore a rewrite. Execute calls it once to write the ABORT markers of
	// the transactions, after the brokers have accepted copies and before any is committed.
	// A transaction that it leaves open is not restored.
	Abort func()
	// Partial consents to a rewrite that leaves reprocessed or unverified records in the backup only.
	Partial bool
	// Planned has the markers that the caller will write for other transactions first.
	// Only Plan uses it.
	Planned map[Producer]logread.Marker
}

// Producer is a producer in one partition.
type Producer struct {
	Partition logread.TopicPartition
	ID        int64
}

// Plan is what a restore would do, or did. docs/reference/formats.md documents its JSON fields.
type Plan struct {
	Format       int      `json:"format"`
	Executed     bool     `json:"executed"`
	Records      int      `json:"records"`
	Transactions []*Item  `json:"transactions"`
	Warnings     []string `json:"warnings,omitempty"`
	// Partitions has the state of each partition that the backup knows.
	Partitions []result.Entry `json:"partitions,omitempty"`
	// Refusal is the text of Obstacle.
	Refusal string `json:"refusal,omitempty"`

	// Obstacle is why the plan cannot be executed yet, if there is a reason.
	Obstacle error `json:"-"`
}

// Item is the plan for one saved transaction.
type Item struct {
	SourceTopic string `json:"source_topic"`
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	ProducerID  int64  `json:"producer_id"`
	StartOffset int64  `json:"start_offset"`
	// Boundary is the probable last offset of a committed transaction that later records follow.
	Boundary *int64 `json:"boundary,omitempty"`
	// Records is the number to restore. Skipped counts the others.
	Records int            `json:"records"`
	Skipped map[Reason]int `json:"skipped,omitempty"`
	Notes   []string       `json:"notes,omitempty"`
	// Committed counts the records that are proven committed, whether or not they are restored.
	Committed int `json:"-"`
	// MayBeReprocessed encloses the records that are skipped as Reprocessed.
	MayBeReprocessed ledger.Spans `json:"-"`
	// OffsetsUnread reports that the transaction has or may have offset commits that could not be read.
	OffsetsUnread bool `json:"-"`
	// LastWrite describes the last saved record.
	LastWrite proof.LastWrite `json:"-"`
}

func (i *Item) destination() logread.TopicPartition {
	return logread.TopicPartition{Topic: i.Topic, Number: i.Partition}
}

func (i *Item) note(format string, a ...any) { i.Notes = append(i.Notes, fmt.Sprintf(format, a...)) }

// Waiting returns the number of records whose fate depends on another open transaction.
func (i *Item) Waiting() int { return i.Skipped[Pending] + i.Skipped[Contested] }

// LeastSettled returns the reason that leaves the most to do. It is empty if all skipped records are settled.
func (i *Item) LeastSettled() (least Reason, settlement Settlement) {
	settlement = Settled
	for _, reason := range slices.Sorted(maps.Keys(i.Skipped)) {
		if i.Skipped[reason] > 0 && reason.Settlement() < settlement {
			least, settlement = reason, reason.Settlement()
		}
	}
	return least, settlement
}

// Details explains the skipped records, followed by the notes.
func (i *Item) Details() []string { return i.details(make(map[string]bool)) }

// details refers to the long texts that were said for another item, and adds its own to them.
func (i *Item) details(said map[string]bool) (lines []string) {
	once := func(text, reference string) string {
		if said[text] && len(text) > result.LongText {
			return reference
		}
		said[text] = true
		return text
	}
	for _, e := range explanations {
		n := i.Skipped[e.reason]
		if n == 0 {
			continue
		}
		switch text := once(e.text, string(e.reason)+", as above"); {
		case e.reason == Unknown && i.Boundary != nil:
			lines = append(lines, fmt.Sprintf("Skipped %d: the outcome is unknown. The records up to offset %d are probably committed, and the later ones belong to the producer's next transaction. "+
				"To restore only the former, pass --include unknown --to %[2]d.", n, *i.Boundary))
		case e.doubt:
			lines = append(lines, fmt.Sprintf("WARNING: Skipped %d: %s.", n, text))
		default:
			lines = append(lines, fmt.Sprintf("Skipped %d: %s.", n, text))
		}
	}
	if i.OffsetsUnread && i.Skipped[Reprocessed] > 0 {
		lines = append(lines, once(WhyOffsetsAreUnread, "The offset commits could not be checked, as above."))
	}
	for _, note := range i.Notes {
		lines = append(lines, once(note, "The advice above applies here too."))
	}
	return lines
}

func (p *Plan) warn(format string, a ...any) {
	p.Warnings = slicesx.AppendNew(p.Warnings, fmt.Sprintf(format, a...))
}

// refuse records the first obstacle.
func (p *Plan) refuse(err error) {
	if p.Obstacle == nil && err != nil {
		p.Obstacle, p.Refusal = err, err.Error()
	}
}

// Effects describes what consumers receive from a restore.
const Effects = "The copies get new offsets, after everything written since. " +
	"read_uncommitted consumers, which are the Java default, receive both the originals and the copies."

// Text renders the plan.
func (p *Plan) Text() string {
	var out strings.Builder
	said := make(map[string]bool)
	for _, i := range p.Transactions {
		lines := append([]string{fmt.Sprintf("Records to restore to %s: %d", i.destination(), i.Records)}, i.details(said)...)
		fmt.Fprintf(&out, "%s-%d, producer %d, from offset %d\n  %s\n\n", i.SourceTopic, i.Partition, i.ProducerID, i.StartOffset, strings.Join(lines, "\n  "))
	}
	for _, w := range p.Warnings {
		fmt.Fprintf(&out, "WARNING: %s\n", w)
	}
	if p.Records > 0 {
		out.WriteString(Effects + "\n")
	}
	return out.String()
}
