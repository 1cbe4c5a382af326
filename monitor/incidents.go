package monitor

import (
	"fmt"
	"slices"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/web/incident"
)

// maxLoggedAlerts is how many alerts one sweep logs, and how many stops without an alert. One outage can make thousands due, and each has a line
// of its own, and often another for its incident.
const maxLoggedAlerts = 500

// logIncidents writes one line for each incident that started or ended, and for each alert that became due
// or ended. If there are too many alerts, pages come first, and a last line counts the rest.
func logIncidents(logger zerolog.Logger, changes incident.Changes) {
	alerts := incident.PagesFirst(changes.Alerts)
	logged := alerts[:min(len(alerts), maxLoggedAlerts)]
	hasLoggedAlert := make(map[int]bool)
	for _, a := range logged {
		hasLoggedAlert[a.Incident] = true
	}
	hasChangedAlert := make(map[int]bool)
	for _, a := range alerts {
		hasChangedAlert[a.Incident] = true
	}
	stops := 0
	for _, i := range changes.Incidents {
		byStop := i.OfAlerts() && !hasChangedAlert[i.ID]
		if byStop {
			stops++
		}
		if !i.OfAlerts() || hasLoggedAlert[i.ID] || byStop && stops <= maxLoggedAlerts {
			logIncident(logger.With().Int("incident", i.ID).Logger(), i)
		}
	}
	if stops > maxLoggedAlerts {
		logger.Warn().Int("stops", stops-maxLoggedAlerts).Msg("further stops began or ended; see /api/v1/incidents")
	}
	for _, a := range logged {
		logAlert(logger, a)
	}
	if omitted := alerts[len(logged):]; len(omitted) > 0 {
		tickets := len(slices.DeleteFunc(omitted, incident.AlertChange.IsPage))
		logger.Warn().Int("pages", len(omitted)-tickets).Int("tickets", tickets).Msg("further alerts became due or ended; see /api/v1/incidents")
	}
}

func logIncident(logger zerolog.Logger, i incident.Incident) {
	for _, k := range i.Skipped {
		logger.Warn().Str("group", k.Group).Str("topic", k.Topic).Int32("partition", k.Partition).
			Str("reason", string(k.Cause)).Int64("from", int64(k.From)).Int64("to", int64(k.To)).Msg("records skipped")
	}
	if i.Ending == incident.RecordsSkipped {
		return
	}
	if r := i.Removed; r != nil {
		logger.Warn().Str("group", r.Group).Str("topic", r.Topic).Interface("offsets", r.Offsets).Msg("committed offsets removed")
		return
	}
	var line zerolog.Logger
	if i.OfAlerts() {
		line = withSubject(withOptional(logger.With(), "alert", i.Alert), i.Subject()).Time("start", i.Start).Logger()
	} else {
		line = withCause(logger.With(), i).Logger()
	}
	if i.End.IsZero() {
		line.Warn().Msg("incident started")
	} else {
		line.Info().Time("end", i.End).Str("ending", string(i.Ending)).Msg("incident ended")
	}
}

// withCause adds the fields of a stall or a Kafka fault.
func withCause(line zerolog.Context, i incident.Incident) zerolog.Context {
	partitions := make([]string, len(i.Partitions))
	for n, p := range i.Partitions {
		partitions[n] = fmt.Sprintf("%s-%d", p.Topic, p.Partition)
	}
	line = line.Str("transactional_id", i.TransactionalID).Str("verdict", string(i.Verdict)).
		Strs("partitions", partitions).Strs("blocked_groups", i.Groups).Time("start", i.Start)
	if i.Outage != nil {
		line = line.Interface("outage", i.Outage)
	}
	return withOptional(line, "outcome", string(i.Outcome))
}

func logAlert(logger zerolog.Logger, a incident.AlertChange) {
	fields := logger.With().Int("incident", a.Incident).Str("alert", a.Name).Str("severity", a.Severity)
	line := withSubject(fields, a.Alert).Time("start", a.Start).Logger()
	if a.End.IsZero() {
		line.Warn().Str("summary", a.Summary).Msg("alert due")
	} else {
		line.Info().Time("end", a.End).Msg("alert ended")
	}
}

func withSubject(line zerolog.Context, a incident.Alert) zerolog.Context {
	line = withOptional(line, "group", a.Group)
	line = withOptional(line, "topic", a.Topic)
	if a.Partition != nil {
		line = line.Int32("partition", *a.Partition)
	}
	if a.Broker != nil {
		line = line.Int32("broker", int32(*a.Broker))
	}
	line = withOptional(line, "application", a.Application)
	line = withOptional(line, "team", a.Team)
	line = withOptional(line, "transactional_id", a.TransactionalID)
	return withOptional(line, "affects", a.Affects)
}

func withOptional(line zerolog.Context, key, value string) zerolog.Context {
	if value == "" {
		return line
	}
	return line.Str(key, value)
}
