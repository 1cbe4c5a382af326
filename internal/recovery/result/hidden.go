package result

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
)

// HiddenTopics describes in one line the topics that an ACL hides from the search for some entries.
// It is empty if there are none. A team's principal can be denied thousands of topics.
func HiddenTopics(entries []Entry) string {
	const mostNames = 3 // enough to recognize whose topics they are
	var topics []string
	for _, e := range entries {
		if e.HiddenTopic != "" {
			topics = append(topics, e.HiddenTopic)
		}
	}
	topics = slices.Compact(slices.Sorted(slices.Values(topics)))
	switch len(topics) {
	case 0:
		return ""
	case 1:
		return logread.DeniedError{Topic: topics[0]}.Error()
	}
	var names []string
	for _, topic := range topics[:min(len(topics), mostNames)] {
		names = append(names, fmt.Sprintf("%q", topic))
	}
	list := strings.Join(names, ", ")
	if more := len(topics) - len(names); more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("cannot access %d topics (%s): not authorized; grant the Read ACL on them", len(topics), list)
}
