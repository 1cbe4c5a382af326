package restore

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

const offsetsTopic = "__consumer_offsets"

// internal reports whether only brokers can write to a topic.
func internal(topic string) bool {
	return topic == offsetsTopic || topic == "__transaction_state" || topic == "__share_group_state"
}

// Reason is why a saved record is not restored.
type Reason string

// The reasons. A request can override the first four.
const (
	Unknown    Reason = "unknown"
	Aborted    Reason = "aborted"
	Open       Reason = "open"
	Superseded Reason = "superseded"
	Visible    Reason = "visible"
	Pending    Reason = "pending"
	Unrepaired Reason = "unrepaired"
	Contested  Reason = "contested" // overridden together with Superseded
	Offsets    Reason = "consumer_offsets"
	Internal   Reason = "internal_topic"
)

// explanations are in the order of the output.
var explanations = []struct {
	reason Reason
	text   string
}{
	{Visible, "already visible to read_committed consumers"},
	{Pending, "a copy is in an open transaction; try again once that has ended"},
	{Unrepaired, "they are committed, but their transaction has not ended here, so a copy would deliver them twice; repair it, or let the producer's live transaction end"},
	{Open, "the transaction has not ended and may still commit; repair it first. If it commits, restore --include open duplicates the records"},
	{Aborted, "the transaction was aborted; restore --include aborted produces them anyway"},
	{Unknown, "the outcome is unknown; if the application committed them, use restore --include unknown"},
	{Superseded, "the key has a newer value in the compacted topic; restore --include superseded overwrites it"},
	{Contested, "the key has a newer value in an open transaction, which may still abort"},
	{Offsets, "clients cannot write to " + offsetsTopic},
	{Internal, "clients cannot write to Kafka's internal topics; choose another --topic"},
}

// Request is the operator's input.
type Request struct {
	Transactions []*backup.Transaction
	// Topic replaces the saved topic, if set.
	Topic string
	// SourceTopic, SourcePartition, From and To select saved records, if set. The offsets
	// are inclusive.
	SourceTopic     string
	SourcePartition lag.Optional[int32]
	From, To        lag.Optional[int64]
	// Include lists the reasons to override.
	Include []Reason
	// Aborting reports that the caller is about to abort the transactions.
	Aborting bool
	// Planned has the markers, by producer ID, that the caller will write for other
	// transactions before it restores. It is for a request with one partition.
	Planned map[int64]logread.Marker
}

// Plan is what a restore would do. docs/guides/restore.md documents its JSON fields.
type Plan struct {
	Format       int      `json:"format"`
	Executed     bool     `json:"executed"`
	Records      int      `json:"records"`
	Transactions []*Item  `json:"transactions"`
	Warnings     []string `json:"warnings,omitempty"`

	expires bool // retention can delete a restored record at once
}

// Item is the plan for one saved transaction.
type Item struct {
	SourceTopic string `json:"source_topic"`
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	ProducerID  int64  `json:"producer_id"`
	StartOffset int64  `json:"start_offset"`
	// Records is the number to restore. Skipped counts the others.
	Records int            `json:"records"`
	Skipped map[Reason]int `json:"skipped,omitempty"`
	Notes   []string       `json:"notes,omitempty"`

	saved      *backup.Transaction
	candidates []*candidate
	open       bool // its transaction has no marker
}

// candidate is a selected record with what the destination holds.
type candidate struct {
	backup.Record
	item                                    *Item
	visible, pending, superseded, contested bool
	restore                                 bool
}

func (i *Item) destination() logread.TopicPartition {
	return logread.TopicPartition{Topic: i.Topic, Number: i.Partition}
}

func (i *Item) note(format string, a ...any) { i.Notes = append(i.Notes, fmt.Sprintf(format, a...)) }

// reasons returns every reason against restoring a record, the most important first.
func (c *candidate) reasons() (all []Reason) {
	add := func(applies bool, r Reason) {
		if applies {
			all = append(all, r)
		}
	}
	add(c.item.Topic == offsetsTopic, Offsets)
	add(internal(c.item.Topic), Internal)
	add(c.visible, Visible)
	add(c.pending, Pending)
	add(c.Outcome == lag.OutcomeAborted, Aborted)
	add(c.item.open && c.Outcome == lag.OutcomeCommitted && c.item.Topic == c.item.SourceTopic, Unrepaired)
	add(c.item.open, Open)
	add(c.Outcome == lag.OutcomeUnknown, Unknown)
	add(c.superseded, Superseded)
	add(c.contested, Contested)
	return all
}

// skips reports whether any record is skipped for a reason.
func (p *Plan) skips(r Reason) bool {
	return slices.ContainsFunc(p.Transactions, func(i *Item) bool { return i.Skipped[r] > 0 })
}

// Obstacles to a restore.
var (
	ErrContested = errors.New("the only newer value of some keys is in another open transaction, whose outcome decides whether to produce them again: " +
		"wait until it has ended, or repair it if it hangs (diagnose shows which), then try again")
	ErrExpired = errors.New("retention could delete the copies at once, because they keep their timestamps: raise the topic's retention.ms until consumers have read them, then try again")
)

// Obstacle returns ErrContested or ErrExpired if the request must not be executed yet.
// A request commits only once, so it cannot leave records for a later run.
func (req Request) Obstacle(p *Plan) error {
	switch {
	case p.skips(Contested):
		return ErrContested
	case req.Aborting && p.expires:
		return ErrExpired
	}
	return nil
}

// Details explains the skipped records, followed by the notes.
func (i *Item) Details() (lines []string) {
	for _, e := range explanations {
		if n := i.Skipped[e.reason]; n > 0 {
			lines = append(lines, fmt.Sprintf("Skipped %d: %s.", n, e.text))
		}
	}
	return append(lines, i.Notes...)
}

// Text renders the plan.
func (p *Plan) Text() string {
	var out strings.Builder
	for _, i := range p.Transactions {
		lines := append([]string{fmt.Sprintf("Records to restore to %s: %d", i.destination(), i.Records)}, i.Details()...)
		fmt.Fprintf(&out, "%s, producer %d, from offset %d\n  %s\n\n", i.saved.TopicPartition(), i.ProducerID, i.StartOffset, strings.Join(lines, "\n  "))
	}
	for _, w := range p.Warnings {
		fmt.Fprintf(&out, "WARNING: %s\n", w)
	}
	if p.Records > 0 {
		out.WriteString("The records are appended in one transaction. They get new offsets, and consumers receive them after everything written since.\n")
	}
	return out.String()
}
