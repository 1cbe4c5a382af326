package history

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A topicLog is a topic of a view, with what all its readers need to know of its partitions. The zero value
// stands for a topic that the view lacks.
type topicLog struct {
	view *lag.TopicView
	// longestUsual is the longest usual transaction duration of its partitions, or 0.
	longestUsual time.Duration
	// mayHang means that some blocker is not known to be ongoing.
	mayHang bool
}

// logsOf returns the topics of a view by name.
func logsOf(view *lag.View) map[string]topicLog {
	logs := make(map[string]topicLog, len(view.Topics))
	for i := range view.Topics {
		log := topicLog{view: &view.Topics[i]}
		for j := range log.view.Partitions {
			p := &log.view.Partitions[j]
			log.longestUsual = max(log.longestUsual, p.UsualTransaction.OrZero())
			log.mayHang = log.mayHang || p.Blocker != nil && p.Blocker.Verdict != lag.OngoingTransaction
		}
		logs[log.view.Name] = log
	}
	return logs
}

// usualTransaction returns the longest usual transaction duration on the topic, or 0. The previous
// result stands while a transaction may hang, because a hang hides the usual producer.
func (l topicLog) usualTransaction(previous time.Duration) time.Duration {
	if l.mayHang {
		return max(l.longestUsual, previous)
	}
	return l.longestUsual
}
