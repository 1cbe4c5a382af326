package diagnose

import (
	"fmt"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Downstream is a group whose input comes from an application that a transaction blocks.
type Downstream struct {
	Group string `json:"group"`
	Topic string `json:"topic"`
	// InputStopped means that nothing is written to the topic. Otherwise a part is missing.
	InputStopped bool `json:"input_stopped"`
	// Via leads from the blocked group to Topic.
	Via  []Hop `json:"via"`
	Root Root  `json:"root"`
}

// Hop is an application that reads as a group and writes to a topic. The evidence is a producer that
// both commits the group's offsets and writes to the topic.
type Hop struct {
	Group      string         `json:"group"`
	Topic      string         `json:"writes_topic"`
	ProducerID lag.ProducerID `json:"producer_id"`
}

// Root is the stall at the start of a pipeline.
type Root struct {
	Topic           string      `json:"topic"`
	Partition       int32       `json:"partition"`
	TransactionalID string      `json:"transactional_id,omitempty"`
	Verdict         lag.Verdict `json:"verdict"`
	Seconds         float64     `json:"seconds"`
}

// Untraced is a blocked or starved group whose output is unknown.
type Untraced struct {
	Group  string `json:"group"`
	Reason string `json:"reason"`
}

func (d *Downstream) headline() string {
	what := "its input has stopped"
	if !d.InputStopped {
		what = "a part of its input is held back"
	}
	return fmt.Sprintf("group %s on %s: %s, downstream of the blocked group %s", quote.Name(d.Group), quote.Name(d.Topic), what, quote.Name(d.Via[0].Group))
}

// cause names the transaction at the root.
func (d *Downstream) cause() string {
	transaction := "an unidentified transaction"
	if d.Root.TransactionalID != "" {
		transaction = "transaction " + quote.Name(d.Root.TransactionalID)
	}
	return fmt.Sprintf("%s (%s) has blocked %s-%d for %s", transaction, d.Root.Verdict, quote.Name(d.Root.Topic), d.Root.Partition, text.Span(time.Duration(d.Root.Seconds*float64(time.Second))))
}

func (d *Downstream) path() string {
	steps := []string{quote.Name(d.Root.Topic)}
	for _, hop := range d.Via {
		steps = append(steps, fmt.Sprintf("group %s (producer %d)", quote.Name(hop.Group), hop.ProducerID), quote.Name(hop.Topic))
	}
	return strings.Join(steps, " -> ")
}
