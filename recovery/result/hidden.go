package result

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// HiddenTopics describes in one line the topics that an ACL hides from the search for some entries.
// It is empty if there are none. A team's principal can be denied thousands of topics.
func HiddenTopics(entries []Entry) string {
	var topics []string
	allExcused := true
	for _, e := range entries {
		if e.HiddenTopic != "" {
			topics = append(topics, e.HiddenTopic)
			allExcused = allExcused && e.Excused
		}
	}
	if len(topics) == 0 {
		return ""
	}
	line := describeDenied(slices.Compact(slices.Sorted(slices.Values(topics))))
	if allExcused {
		line += ". According to the coordinator's log, this transaction did not write there, but another of its producer can hang there"
	}
	return line
}

// describeDenied counts some topics without the Read ACL, and names the first few.
func describeDenied(topics []string) string {
	const mostNames = 3 // enough to recognize whose topics they are
	if len(topics) == 1 {
		return logread.DeniedError{Topic: topics[0]}.Error()
	}
	var names []string
	for _, topic := range topics {
		names = append(names, fmt.Sprintf("%q", topic))
	}
	list := text.List(names, mostNames, fmt.Sprintf("%d more", len(names)-mostNames))
	return fmt.Sprintf("cannot access %d topics (%s): not authorized; grant the Read ACL on them", len(topics), list)
}
