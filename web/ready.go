package web

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// ready returns the body of a successful readiness check. It has one line per missing
// ACL and per broker that did not respond.
func ready(view *lag.View) string {
	text := "ready"
	for _, m := range view.Missed {
		switch {
		case m.Kind == lag.MissUnauthorized:
			text += "\nmissing: " + oneLine(m.Subject+": "+m.Detail)
		case m.Silent():
			text += "\nmissing: " + oneLine(fmt.Sprintf("%s: %s (%s)", m.Subject, cmp.Or(m.Detail, "no response"), m.Kind))
		}
	}
	return text
}

// oneLine collapses whitespace to single spaces.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// NotReady returns why a view is unusable at a time, or "" if it is ready. A view in
// which ACLs hide everything is not ready, because the cluster would look empty. A
// partial view is ready, because it reports its own collection errors.
func NotReady(view *lag.View, now time.Time) string {
	switch {
	case view == nil:
		return "no sweep has ended yet"
	case view.Expired(now):
		return fmt.Sprintf("the last sweep ended %s ago, and views expire after %s", now.Sub(view.Ended).Round(time.Second), view.Lifetime())
	case view.Failure != "":
		return view.FailureTitle() + ":" + indented(view.Failure)
	case view.Offsetless != "":
		return "no offset of any partition could be read:" + indented(view.Offsetless)
	}
	for _, m := range view.Missed {
		if m.Kind == lag.MissUnauthorized && m.Subject == lag.AllTopics {
			return "not authorized to describe the cluster's resources: " + m.Detail
		}
	}
	if view.PartitionsRead() > 0 {
		return ""
	}
	// An empty scope stays ready: a sidecar's consumer may be idle.
	for _, u := range view.Unmatched {
		if u.Selection == lag.SelectTopics {
			return u.String()
		}
	}
	if len(view.Topics) > 0 && !view.Complete() {
		return fmt.Sprintf("no offset of any partition could be read: %s (%s)", oneLine(view.Missed[0].Subject), view.Missed[0].Kind)
	}
	return ""
}

// splitReason returns the first line of a result of NotReady, and the errors below it.
func splitReason(reason string) (title string, failures []string) {
	lines := strings.Split(reason, "\n")
	for _, line := range lines[1:] {
		failures = append(failures, oneLine(line))
	}
	return oneLine(lines[0]), failures
}

// inOneLine returns a result of NotReady with semicolons between its errors.
func inOneLine(reason string) string {
	title, failures := splitReason(reason)
	return strings.TrimSpace(title + " " + strings.Join(failures, "; "))
}

// indented formats text to follow a colon: on the same line, or indented below if it
// has several lines.
func indented(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if len(lines) == 1 {
		return " " + oneLine(text)
	}
	below := ""
	for _, line := range lines {
		below += "\n  " + oneLine(line)
	}
	return below
}
