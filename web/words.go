package web

import (
	"cmp"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/api"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

// endings has the endings of incidents whose identifiers do not explain themselves.
var endings = map[incident.Ending]string{
	incident.BeforeDeadline:            "ended before its timeout",
	incident.AtDeadline:                "probably timed out",
	incident.KafkaRecovered:            "Kafka recovered",
	incident.AlertEnded:                "alert ended, recovery not confirmed",
	incident.Unknown:                   "cause unknown",
	incident.Ending(lag.HangUnchecked): "marker not checked yet",
	incident.Ending(lag.HangUnproven):  "its marker may be wrong",
}

func describeEnding(e incident.Ending) string { return cmp.Or(endings[e], api.Words(e)) }

// pastVerdicts has what each verdict says about a transaction that has ended.
var pastVerdicts = map[lag.Verdict]string{
	lag.OngoingTransaction: "was open too long",
	lag.Completing:         "waited for its marker",
	lag.Overdue:            "was overdue",
	lag.Hanging:            "was hanging",
	lag.Ownerless:          "was ownerless",
}

// describeVerdict gives an incident's verdict, in the past tense once the incident has ended.
func describeVerdict(i incident.Incident) string {
	if past, found := pastVerdicts[i.Verdict]; found && !i.End.IsZero() {
		return past
	}
	return string(i.Verdict)
}
