package condition

import (
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Ahead holds while a committed offset is above the high watermark.
var Ahead = &Kind{
	Name: "ahead", Alert: "KafkaGroupCommitsAhead", Level: GroupTopic, Timing: WallTime,
	Setting:  "alerts.commits",
	Summary:  "has committed offsets above the high watermark",
	Impact:   "The topic may have been re-created or truncated, or the offsets may come from another cluster. The group will skip records or start over, depending on auto.offset.reset.",
	NextStep: "Before you restart the consumers, find the cause.",
	Meaning:  "A committed offset is above the high watermark.",
	Runbook:  "commits-ahead",
	finder: ofEachSubject(func(s *evaluation, h *history.Subject) {
		ahead := h.InState(lag.StateAhead)
		if len(ahead) == 0 {
			return
		}
		c := ofRows(h, ahead)
		c.Episode = episodeOf(ahead[0])
		if h.Recreated {
			c.hint("The topic was deleted and created again.")
		}
		s.addTimed(c)
	}),
}
