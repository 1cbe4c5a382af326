package lag

import (
	"slices"
	"strings"
	"time"
)

// HiddenAtMost is how long a topic counts as hidden by an ACL. Kafka also denies the name of a topic that
// was deleted with its ACL, and the alerts of such a topic must end. A day leaves time to work on the ticket.
const HiddenAtMost = 24 * time.Hour

// HiddenLasts says that in the ticket, the log and reports.
const HiddenLasts = "A topic that was deleted with its ACL looks the same, so this lasts for at most a day, or until topics.exclude names it"

// Hides reports whether an ACL has hidden a topic that earlier views had.
func (v *View) Hides(topic string) bool {
	_, found := slices.BinarySearch(v.Hidden, topic)
	return found
}

// OfHiddenTopic reports whether an error only says that a topic is hidden. It costs no other data.
func (v *View) OfHiddenTopic(m *Miss) bool {
	ofTopic := m.Resource.Type == ResourceTopic && v.Hides(m.Resource.Name)
	return m.TopicDenied() && (ofTopic || v.Hides(m.Topic))
}

// WithHiddenTopics returns the topics of a sample, and its hidden topics as unreadable ones.
func (s *Sample) WithHiddenTopics() []Topic {
	if len(s.Hidden) == 0 {
		return s.Topics
	}
	topics := slices.Clone(s.Topics)
	for _, name := range s.Hidden {
		topics = append(topics, Topic{Name: name, Unreadable: true})
	}
	slices.SortFunc(topics, func(a, b Topic) int { return strings.Compare(a.Name, b.Name) })
	return topics
}

// Undescribed returns the topics that the principal could not describe during a sweep. Beside the hidden
// ones, those are the topics whose ACL has changed after the sweep's Metadata response.
func (s *Sample) Undescribed() map[string]bool {
	topics := make(map[string]bool)
	for _, name := range s.Hidden {
		topics[name] = true
	}
	for i := range s.Missed {
		if m := &s.Missed[i]; m.API == APIListOffsets && m.TopicDenied() {
			topics[m.Resource.Name] = true
		}
	}
	return topics
}
