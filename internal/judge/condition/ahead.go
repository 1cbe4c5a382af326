package condition

import "github.com/lso-exporter/lso-exporter/lag"

// Ahead holds while a committed offset is above the high watermark.
var Ahead = &Kind{
	Name: "ahead", Alert: "KafkaGroupCommitsAhead", Level: GroupTopic,
	Setting:  "alerts.commits",
	Summary:  "has committed offsets above the high watermark",
	Impact:   "The topic was re-created or truncated, or the offsets come from another cluster. The group will skip records or start over, depending on auto.offset.reset.",
	NextStep: "Before you restart the consumers, find the cause.",
	Meaning:  "A committed offset is above the high watermark.",
	Runbook:  "commits-ahead",
	finder: stateless(func(s *sweep) {
		for g, t := range s.groupTopics() {
			if ahead := rows(t, inState(lag.StateAhead)); len(ahead) > 0 {
				s.add(ofGroup(g, t, ahead))
			}
		}
	}),
}
