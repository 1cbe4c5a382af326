package demo

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Table displays views. On a terminal it redraws one table that fits the screen.
// Otherwise it prints one line when an incident begins, changes or ends.
type Table struct {
	out    io.Writer
	size   func() (width, height int) // nil if out is not a terminal
	header Header
	drawn  bool              // something is on the screen
	before map[string]string // incidents in the previous view, by row name
	shown  map[string]string // incidents as last printed, by row name
}

// Header is the text above the table on a terminal.
type Header struct {
	Where []string // addresses; the first line is always shown
	Story []string // a description of the demo, shown if it fits
}

// NewTable returns a table that writes to out. size returns the terminal's size in
// characters, or 0 if unknown. It is nil if out is not a terminal.
func NewTable(out io.Writer, size func() (width, height int), header Header) *Table {
	return &Table{out: out, size: size, header: header, before: map[string]string{}, shown: map[string]string{}}
}

// Show displays a view. It returns the writer's error.
func (t *Table) Show(v *lag.View) error {
	partitions, groups := partitionRows(v), groupRows(v)
	if t.size != nil {
		return t.draw(v, partitions, groups)
	}
	return t.print(v, append(partitions, groups...))
}

// row is one line of the table.
type row struct {
	name  string
	cells []cell
	// state summarizes a partition without its changing numbers. It is empty if healthy.
	state string
	// incident is what piped output reports. It is empty for a passing difference between offsets.
	incident string
}

// cell is one column of a row. An unknown value is empty.
type cell struct {
	column, value string
	wide          bool // omitted on a narrow terminal
}

func partitionRows(v *lag.View) []row {
	var rows []row
	for topic, p := range v.AllPartitions {
		if topic.Internal && p.StalledFor == 0 && p.Leader != lag.NoBroker {
			continue
		}
		text, state := partitionState(p)
		var incident string
		if p.Leader == lag.NoBroker || !p.LastStable.IsKnown() || p.Blocker != nil {
			incident = state
		}
		rows = append(rows, row{
			name: fmt.Sprintf("%s-%d", topic.Name, p.Number), state: state, incident: incident,
			cells: []cell{
				{"START", number(p.LogStart), true}, {"LSO", number(p.LastStable), false},
				{"HWM", number(p.HighWatermark), false}, {"LEO", number(p.LogEnd), true},
				{"UNSTABLE", number(p.Unstable()), false}, {"UNREPLICATED", number(p.Unreplicated()), true},
				{"STATE", text, false},
			},
		})
	}
	return rows
}

// partitionState describes the offsets. state omits ages and the brief stalls of
// healthy transactional partitions.
func partitionState(p *lag.PartitionView) (text, state string) {
	switch {
	case p.Leader == lag.NoBroker:
		return "no leader", "no leader"
	case !p.LastStable.IsKnown():
		return "not read", "not read"
	case p.Blocker != nil:
		state = "held by " + blocker(p.Blocker)
		return state + ", " + p.Blocker.Age.Round(time.Second).String(), state
	case p.StalledFor > 0:
		state = "LSO stalled"
		return state + " for " + p.StalledFor.Round(time.Second).String(), state
	}
	var texts []string
	if p.Below {
		texts = append(texts, "LSO below HWM")
	}
	if n, ok := p.Unreplicated().Get(); ok && n > 0 {
		state = "HWM below LEO"
		texts = append(texts, state)
	}
	return strings.Join(texts, ", "), state
}

// blocker describes a blocking transaction.
func blocker(b *lag.Blocker) string {
	name := "a transaction"
	if p, ok := b.Producer.Get(); ok {
		name = fmt.Sprintf("producer %d", p.ID)
	}
	if b.TransactionalID != "" {
		name = b.TransactionalID
	}
	verdict := string(b.Verdict)
	if b.Reason != lag.ReasonNone {
		verdict += " (" + string(b.Reason) + ")"
	}
	return name + ": " + verdict
}

func groupRows(v *lag.View) []row {
	var rows []row
	for _, g := range v.Groups {
		for _, topic := range g.Topics {
			rows = append(rows, row{
				name: g.Name + " on " + topic.Topic, incident: notableState(topic.State),
				cells: []cell{
					{"LSO LAG", number(topic.LSOLag), false}, {"HWM LAG", number(topic.HWMLag), false}, {"WAITING", age(topic.HWMLagFor), false},
					{"STATE", topic.State.String(), false}, {"GROUP", groupState(g), true},
				},
			})
		}
	}
	return rows
}

// notableState returns a group's state, or "" for the states of a healthy group.
func notableState(state lag.GroupState) string {
	switch state {
	case lag.StateCaughtUp, lag.StateConsuming, lag.StateUndetermined:
		return ""
	}
	return state.String()
}

func groupState(g lag.GroupView) string {
	members, ok := g.Members.Get()
	if !ok {
		return g.State
	}
	return fmt.Sprintf("%s, %d %s", g.State, members, text.Noun(members, "member"))
}

// age formats a time lag, in whole seconds.
func age(d lag.OptionalInt[time.Duration]) string {
	if v, ok := d.Get(); ok {
		return v.Round(time.Second).String()
	}
	return ""
}

func number[T lag.Offset | lag.Count](n lag.OptionalInt[T]) string {
	if v, ok := n.Get(); ok {
		return fmt.Sprint(int64(v))
	}
	return ""
}

// Terminal control sequences (ECMA-48). Overwriting line by line avoids flicker.
const (
	home        = "\x1b[H"
	clearScreen = "\x1b[2J"
	clearLine   = "\x1b[K"
	clearBelow  = "\x1b[J"
)

// draw replaces the table on the screen.
func (t *Table) draw(v *lag.View, partitions, groups []row) error {
	var screen bytes.Buffer
	if !t.drawn {
		screen.WriteString(clearScreen)
		t.drawn = true
	}
	screen.WriteString(home)
	width, height := t.size()
	for _, line := range t.fit(v, partitions, groups, width, height) {
		screen.WriteString(cut(line, width) + clearLine + "\n")
	}
	screen.WriteString(clearBelow)
	_, err := t.out.Write(screen.Bytes())
	return err
}

// narrow is the width below which wide columns are omitted.
const narrow = 110

// fit returns the lines that fit the terminal. Blocked rows are dropped last.
func (t *Table) fit(v *lag.View, partitions, groups []row, width, height int) []string {
	sweep := fmt.Sprintf("%s  sweep of %v%s", v.Ended.Format(time.TimeOnly), v.Ended.Sub(v.Started).Round(100*time.Microsecond), missed(v))
	wide := width == 0 || width >= narrow
	group := columns("GROUP", groups, wide)
	all := columns("PARTITION", partitions, wide)
	first := t.header.Where[:min(1, len(t.header.Where))]
	for _, lines := range [][]string{
		paragraphs(t.header.Where, t.header.Story, []string{sweep}, all, group),
		paragraphs(t.header.Where, []string{sweep}, all, group),
		paragraphs(append(slices.Clone(first), sweep), all, group),
	} {
		// The cursor needs one more line.
		if height == 0 || len(lines) < height {
			return lines
		}
	}
	held := slices.DeleteFunc(slices.Clone(partitions), func(r row) bool { return r.state == "" })
	some := columns("PARTITION", held, wide)
	if others := len(partitions) - len(held); others > 0 {
		some = append(some, fmt.Sprintf("and %d others, where nothing is blocked", others))
	}
	lines := paragraphs(append(slices.Clone(first), sweep), some, group)
	if len(lines) >= height {
		lines = append(lines[:max(0, height-2)], "… enlarge the terminal to see more")
	}
	return lines
}

// paragraphs puts an empty line between parts that are not empty.
func paragraphs(parts ...[]string) []string {
	var lines []string
	for _, part := range parts {
		if len(part) > 0 && len(lines) > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, part...)
	}
	return lines
}

// cut truncates a line to a width.
func cut(line string, width int) string {
	runes := []rune(line)
	if width == 0 || len(runes) <= width {
		return line
	}
	return string(runes[:width-1]) + "…"
}

func missed(v *lag.View) string {
	if v.Failure != "" {
		return ", which failed: " + v.FailureLine()
	}
	var b strings.Builder
	for _, m := range v.Missed {
		fmt.Fprintf(&b, ", %s not read (%s)", m.Subject, m.Kind)
	}
	return b.String()
}

// columns aligns rows under a heading.
func columns(heading string, rows []row, wide bool) []string {
	if len(rows) == 0 {
		return nil
	}
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, heading)
	for _, c := range rows[0].cells {
		if wide || !c.wide {
			fmt.Fprint(w, "\t", c.column)
		}
	}
	fmt.Fprintln(w)
	for _, r := range rows {
		fmt.Fprint(w, r.name)
		for _, c := range r.cells {
			if wide || !c.wide {
				fmt.Fprint(w, "\t", c.value)
			}
		}
		fmt.Fprintln(w)
	}
	_ = w.Flush() // it writes to memory
	lines := strings.Split(strings.TrimSuffix(b.String(), "\n"), "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " ")
	}
	return lines
}

// print writes the rows whose incident has begun, changed or ended. A change must last for
// two views, so that a state between two commits is not reported.
func (t *Table) print(v *lag.View, rows []row) error {
	var b strings.Builder
	at := v.Ended.Format(time.TimeOnly)
	now := make(map[string]string, len(rows))
	for _, r := range rows {
		now[r.name] = r.incident
		if r.incident == t.shown[r.name] || r.incident != t.before[r.name] {
			continue
		}
		if r.incident == "" {
			delete(t.shown, r.name)
			fmt.Fprintf(&b, "%s  %s  recovered\n", at, r.name)
			continue
		}
		t.shown[r.name] = r.incident
		fmt.Fprintf(&b, "%s  %s\n", at, r.line())
	}
	for _, name := range slices.Sorted(maps.Keys(t.shown)) {
		if _, ok := now[name]; !ok {
			delete(t.shown, name)
			fmt.Fprintf(&b, "%s  %s  gone\n", at, name)
		}
	}
	if text := missed(v); text != "" {
		fmt.Fprintf(&b, "%s  sweep%s\n", at, text)
	}
	t.before = now
	_, err := io.WriteString(t.out, b.String())
	return err
}

// line is the row as one line of text.
func (r row) line() string {
	line := r.name
	for _, c := range r.cells {
		if c.value != "" {
			line += "  " + c.column + " " + c.value
		}
	}
	return line
}
