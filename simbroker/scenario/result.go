package scenario

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// StepResult is a step and its actual output.
type StepResult struct {
	Step
	Got        string
	Begin, End time.Time // on the cluster's clock
	Attempts   int
}

// OK reports whether the output is the expected one.
func (r StepResult) OK() bool { return r.Got == r.Want }

// String formats the step in scenario syntax with its actual output, and notes
// a mismatch with the expected output.
func (r StepResult) String() string {
	line := r.Command + renderOutput(r.Got)
	if !r.OK() {
		line += "\n# expected" + renderOutput(r.Want)
	}
	return line
}

// Result holds the output of each step of a scenario.
type Result struct {
	Name  string // used in errors: the scenario's File, or else its Name
	Steps []StepResult
}

// Err returns nil if every step produced its expected output. Otherwise the
// error lists each difference with its line in the scenario.
func (r *Result) Err() error {
	var b strings.Builder
	for _, s := range r.Steps {
		if !s.OK() {
			fmt.Fprintf(&b, "\n%s:%d: %s\n  want %s\n  got  %s", r.Name, s.Line, s.Command, indent(s.Want), indent(s.Got))
		}
	}
	if b.Len() == 0 {
		return nil
	}
	return errors.New(strings.TrimPrefix(b.String(), "\n"))
}

func indent(output string) string { return strings.ReplaceAll(output, "\n", "\n       ") }

// Transcript formats the commands and their outputs, one per line, without
// comments.
func (r *Result) Transcript() string {
	var b strings.Builder
	for _, s := range r.Steps {
		b.WriteString(s.Command + renderOutput(s.Got) + "\n")
	}
	return b.String()
}

// Update returns the scenario's source with the expected outputs replaced by
// those of r. Nothing else changes.
func (s *Scenario) Update(r *Result) string {
	var b strings.Builder
	next := 1
	copyTo := func(line int) {
		for ; next < line; next++ {
			b.WriteString(s.lines[next-1])
			b.WriteByte('\n')
		}
	}
	for i, step := range s.Steps {
		copyTo(step.Line)
		if i >= len(r.Steps) {
			break
		}
		command, _, _ := strings.Cut(s.lines[step.Line-1], arrow)
		b.WriteString(strings.TrimRight(command, " "))
		b.WriteString(renderOutput(r.Steps[i].Got))
		b.WriteByte('\n')
		next = step.Line + step.extent
	}
	copyTo(len(s.lines) + 1)
	return b.String()
}
