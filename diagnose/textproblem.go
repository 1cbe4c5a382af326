package diagnose

import (
	"slices"
	"time"
)

// problems writes the findings of a section.
func (t *printer) problems(list []problem, now time.Time) {
	hasCommands := func(i int) bool {
		return slices.ContainsFunc(list[i], func(e entry) bool { return len(e.commands) > 0 })
	}
	t.entries(len(list), func(i int) { t.problem(list[i], now) }, func(i int) { t.briefProblem(list[i], now) }, hasCommands)
}

// problem writes a problem's first entry in full, and below it what each further entry adds.
func (t *printer) problem(p problem, now time.Time) {
	t.headline(Title(p[0].headline))
	t.body(p[0], now)
	shown := min(len(p), fullEntries)
	for i := 1; i < shown; i++ {
		t.also(p[i].headline)
		t.indent = "  "
		t.body(p[i].after(p[:i]), now)
		t.indent = ""
	}
	t.alsoBriefly(p[shown:])
}

// briefProblem writes a problem without its explanations and advice.
func (t *printer) briefProblem(p problem, now time.Time) {
	t.headline(Title(p[0].headline))
	if x := p[0].transaction; x != nil {
		t.fact("Groups", x.groupsFact())
		t.fact("Deadline", x.deadlineFact(now))
	}
	t.alsoBriefly(p[1:])
}

// body writes an entry's labelled facts and numbered steps.
func (t *printer) body(e entry, now time.Time) {
	if e.transaction != nil {
		t.transactionFacts(e.transaction, now)
	}
	t.fact("Details", e.details...)
	t.steps(e.steps, e.commands)
	t.fact("Runbook", e.runbook)
}

func (t *printer) also(headline string) {
	t.WriteString("  " + t.paint(bold, "Also: "+headline) + "\n")
}

func (t *printer) alsoBriefly(entries []entry) {
	for _, e := range entries[:min(len(entries), maxPartitions)] {
		t.also(e.headline)
	}
	if len(entries) > maxPartitions {
		t.prose("", omitted(len(entries)-maxPartitions))
	}
}

// after returns an entry without what the earlier entries of its problem have said. A command always keeps
// its steps, because they have its warning.
func (e entry) after(earlier []entry) entry {
	if e.symptom {
		e.steps, e.runbook = nil, ""
		e.details = e.details[min(1, len(e.details)):] // the first only defines the kind
	}
	for _, before := range earlier {
		e.details = slices.DeleteFunc(slices.Clone(e.details), func(s string) bool { return slices.Contains(before.details, s) })
		if len(e.commands) == 0 && slices.Equal(e.steps, before.steps) {
			e.steps = nil
		}
		if e.runbook == before.runbook {
			e.runbook = ""
		}
	}
	return e
}
