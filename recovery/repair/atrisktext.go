package repair

import (
	"fmt"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// writeAtRisk writes the results of findAtRisk. DecisionsText has the records on which the operator must decide.
func (p *Plan) writeAtRisk(out *strings.Builder, commands Commands) {
	var failed Plan
	var producers []int64
	var ended []result.Place
	for _, f := range p.findings {
		switch {
		case !f.AtRisk, f.records != nil:
		case f.covering != nil:
			fmt.Fprintf(out, "At risk: %s.\n", f.Detail)
			producers = slicesx.AppendNew(producers, *f.ProducerID)
		case f.needsPlan:
			fmt.Fprintf(out, "Undelivered: %s.\n", f.Detail)
			ended = append(ended, f.Place)
		default:
			failed.findings = append(failed.findings, f)
		}
	}
	if len(producers) > 0 {
		fmt.Fprintf(out, "WARNING: An abort, a restart or the timeout loses committed records, and a commit exposes aborted ones. "+
			"repair cannot end a live transaction. Save the records now, and then run diagnose for advice:\n   %s\n", commands.Save(producers))
	}
	if len(ended) > 0 {
		fmt.Fprintf(out, "This command has not delivered them. The following one does. %s\n   %s\n", advice.PrintsPlan, commands.Plan(ended))
	}
	writeList(out, "Not examined: %s.\n", failed.unexaminedByReason())
	if len(p.live) > 0 {
		fmt.Fprintf(out, "Left alone because they are live: %d.\n", len(p.live))
	}
}

// periodText says which ended transactions were checked. It is empty if the request has no period.
func (p *Plan) periodText() string {
	switch since := p.CheckedSince.Format(time.RFC3339); {
	case p.CheckedSince.IsZero():
		return ""
	case p.request.looksBack():
		return "Period: the transactions that have ended in the past hour, since " + since + ". For an earlier outage, add --since with its start.\n"
	default:
		return "Period: the transactions that have ended since " + since + ".\n"
	}
}
