package monitor

import (
	"fmt"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/web/incident"
)

// logIncidents writes one line for each incident that started or ended.
func logIncidents(logger zerolog.Logger, changed []incident.Incident) {
	for _, i := range changed {
		for _, k := range i.Skipped {
			logger.Warn().Int("incident", i.ID).Str("group", k.Group).Str("topic", k.Topic).Int32("partition", k.Partition).
				Str("reason", string(k.Cause)).Int64("from", int64(k.From)).Int64("to", int64(k.To)).Msg("records skipped")
		}
		if i.Ending == incident.RecordsSkipped {
			continue
		}
		if r := i.Removed; r != nil {
			logger.Warn().Int("incident", i.ID).Str("group", r.Group).Str("topic", r.Topic).Interface("offsets", r.Offsets).Msg("committed offsets removed")
			continue
		}
		partitions := make([]string, len(i.Partitions))
		for n, p := range i.Partitions {
			partitions[n] = fmt.Sprintf("%s-%d", p.Topic, p.Partition)
		}
		line := logger.With().Int("incident", i.ID).Str("transactional_id", i.TransactionalID).Str("verdict", string(i.Verdict)).
			Strs("partitions", partitions).Strs("blocked_groups", i.Groups).Time("start", i.Start).Logger()
		if i.Outage != nil {
			line = line.With().Interface("outage", i.Outage).Logger()
		}
		if i.Outcome != "" {
			line = line.With().Str("outcome", string(i.Outcome)).Logger()
		}
		if i.End.IsZero() {
			line.Warn().Msg("incident started")
		} else {
			line.Info().Str("ending", string(i.Ending)).Msg("incident ended")
		}
	}
}
