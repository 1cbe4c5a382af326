package diagnose

import (
	"fmt"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/text"
)

// width is the column at which prose wraps. Headlines and commands never wrap.
const width = 100

// Terminal colours (ECMA-48).
const (
	bold   = "\x1b[1m"
	red    = "\x1b[31;1m"
	green  = "\x1b[32;1m"
	yellow = "\x1b[33;1m"
	faint  = "\x1b[2m"
	reset  = "\x1b[0m"
)

// A printer builds the text form of a report.
type printer struct {
	strings.Builder
	colours bool
	// indent precedes prose and commands, in addition to their usual margin.
	indent string
}

func (t *printer) paint(colour, s string) string {
	if !t.colours {
		return s
	}
	return colour + s + reset
}

func (t *printer) section(colour, title string) { fmt.Fprintf(t, "\n%s\n", t.paint(colour, title)) }

func (t *printer) headline(s string) { t.section(bold, s) }

func (t *printer) command(s string) { fmt.Fprintf(t, "%s    %s\n", t.indent, s) }

// prose writes a wrapped paragraph. Its lines align after the prefix.
func (t *printer) prose(prefix, s string) {
	t.WriteString(text.Wrap(t.indent+"  "+prefix, s, width))
}

// fact writes values in a column, with a label before the first.
func (t *printer) fact(label string, values ...string) {
	label += ":"
	for _, v := range values {
		if v != "" {
			t.prose(fmt.Sprintf("%-13s", label), v)
			label = ""
		}
	}
}

// steps writes numbered steps. The commands belong to the last step.
func (t *printer) steps(steps, commands []string) {
	if len(steps) > 0 {
		t.prose("", "What to do:")
	}
	for i, s := range steps {
		s, command, has := strings.Cut(s, "\n")
		t.prose(fmt.Sprintf("%d. ", i+1), s)
		if has {
			t.command(command)
		}
	}
	for _, c := range commands[:min(len(commands), maxPartitions)] {
		t.command(c)
	}
}
