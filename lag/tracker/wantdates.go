package tracker

import "github.com/lso-exporter/lso-exporter/lag"

// SearchDates returns a function that lists the timestamp lookups that time lags need; see logtime.Search.Next.
// The committed offsets are visited only once.
func (t *Tracker) SearchDates(s *lag.Sample) func(*lag.Sample) []lag.WantedDate {
	search := t.times.Search(s, t.settings.Period)
	behind := t.readers(s, func(topic string, r topicReader) bool { return !search.Observed(topic, r.commits) })
	t.eachUnread(s, behind, func(u *unread) {
		search.Add(u.topic, u.partition, u.position)
		if m := u.commit; m != nil && m.committed == u.committed {
			if record := m.records.NextRecord(u.position); record > u.position {
				search.Add(u.topic, u.partition, record)
			}
		}
	})
	return search.Next
}
