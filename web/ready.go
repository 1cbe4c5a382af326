package web

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// ready is what is said of a view that can be relied on: the rights that it
// lacks, and the brokers that did not answer, a line each.
func ready(view *lag.View) string {
	text := "ready"
	for _, m := range view.Missed {
		switch {
		case m.Kind == lag.MissUnauthorized:
			text += "\nmissing: " + oneLine(m.Subject+": "+m.Detail)
		case m.Silent():
			text += "\nmissing: " + oneLine(fmt.Sprintf("%s: %s (%s)", m.Subject, cmp.Or(m.Detail, "no answer"), m.Kind))
		}
	}
	return text
}

// oneLine is a text without line breaks and doubled spaces.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// NotReady says why a view is not to be relied on at a time; empty when it is. A
// cluster of which nothing may be seen looks empty, and cannot be relied on.
// A view that lacks something is ready: it says itself what is missing.
func NotReady(view *lag.View, now time.Time) string {
	switch {
	case view == nil:
		return "no sweep has ended yet"
	case view.Expired(now):
		return fmt.Sprintf("the last sweep ended %s ago, and views expire after %s", now.Sub(view.Ended).Round(time.Second), 3*view.Period)
	case view.Failure != "":
		return view.FailureTitle() + ":" + indented(view.Failure)
	case view.Offsetless != "":
		return "no offset of any partition could be read:" + indented(view.Offsetless)
	}
	for _, m := range view.Missed {
		if m.Kind == lag.MissUnauthorized && m.Subject == lag.AllTopics {
			return "nothing of the cluster may be seen: " + m.Detail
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

// indented puts the lines of a text behind a colon: one beside it, several below.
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
