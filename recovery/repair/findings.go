package repair

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// A finding is an entry of the result for which the plan has no action.
type finding struct {
	result.Entry
	// records is set if the plan asks about them, or advises on them.
	records *Unresolved
	// reason is the part of Detail that many partitions usually share. The text gives it once, after
	// the subjects of their failed checks.
	reason, subject string
	// needsPlan means that only a command which selects the records says what to do.
	needsPlan bool
	// covering is the live transaction whose marker will end the records, or nil.
	covering *evidence.Open
}

// add drops a repeated Detail, so each Detail must name its own records.
func (p *Plan) add(f finding) {
	repeated := func(other finding) bool { return f.Detail != "" && other.Detail == f.Detail }
	if !slices.ContainsFunc(p.findings, repeated) {
		p.findings = append(p.findings, f)
	}
}

// note adds a state that the command was not asked to settle.
func (p *Plan) note(place result.Place, state result.State, detail string) {
	p.add(finding{Entry: result.Entry{Place: place, State: state, Detail: detail}})
}

// require adds a state that keeps the command from doing what it was asked to.
func (p *Plan) require(place result.Place, state result.State, detail string) {
	p.add(finding{Entry: result.Entry{Place: place, State: state, Detail: detail, Required: true}})
}

const cannotBeJudged = " cannot be judged: "

// unjudged records why required records could not be judged.
func (p *Plan) unjudged(place result.Place, state result.State, records fmt.Stringer, err error) {
	p.add(failedCheck(place, state, records, err))
}

// readDenied replaces an error that names its topic, so that the partitions of several topics share a line.
const readDenied = "not authorized; grant the Read ACL on the topic"

func failedCheck(place result.Place, state result.State, records fmt.Stringer, err error) finding {
	entry := result.Entry{Place: place, State: state, Detail: records.String() + cannotBeJudged + err.Error(), Required: true}
	f := finding{Entry: entry, reason: err.Error(), subject: records.String()}
	if hiddenBy(err) != "" {
		f.reason = readDenied
	}
	return f
}

// partlyChecked records deleted records that do not fail the command. The remark is a sentence.
func (p *Plan) partlyChecked(place result.Place, remark string) {
	p.add(finding{Entry: result.Entry{Place: place, State: result.Purged, Detail: gapWarning(place.String(), remark)}, reason: remark})
}

func gapWarning(places, remark string) string {
	return fmt.Sprintf("Kafka has deleted records in %s, so those were not checked. %s", places, remark)
}

// gapWarnings returns a warning for each remark on partly checked partitions.
func (p *Plan) gapWarnings() (warnings []string) {
	places := make(map[string][]string)
	for _, f := range p.findings {
		if f.State == result.Purged && !f.Required && f.reason != "" {
			places[f.reason] = append(places[f.reason], f.Place.String())
		}
	}
	for _, remark := range slices.Sorted(maps.Keys(places)) {
		warnings = append(warnings, gapWarning(strings.Join(places[remark], ", "), remark))
	}
	return warnings
}

// unexamined reports whether a finding is a check that has failed.
func (f finding) unexamined() bool { return (f.Required || f.Excused) && f.records == nil }

// lacksAccess reports whether another principal could make a failed check.
func (f finding) lacksAccess() bool {
	return f.unexamined() && strings.Contains(f.Detail, logread.ErrNoAccess.Error())
}

// foundNothing reports whether a plan has no action, question, failed check or known damage. It says
// nothing of hidden topics.
func (p *Plan) foundNothing() bool {
	matters := func(f finding) bool {
		return (f.Required && !f.hidden()) || f.AtRisk || f.records != nil || f.State.IsDamage()
	}
	return len(p.Transactions) == 0 && !slices.ContainsFunc(p.findings, matters)
}

// unexaminedByReason describes the failed checks, with one line per reason.
func (p *Plan) unexaminedByReason() (lines []string) {
	subjects := make(map[string][]string)
	var hidden []result.Entry
	for _, f := range p.findings {
		switch {
		case !f.unexamined():
		case f.hidden():
			hidden = append(hidden, f.Entry)
		case f.reason == "":
			lines = append(lines, f.Detail)
		default:
			subjects[f.reason] = append(subjects[f.reason], f.subject)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(subjects)) {
		lines = append(lines, strings.Join(subjects[reason], ", ")+cannotBeJudged+reason)
	}
	if len(hidden) > 0 {
		lines = append(lines, result.HiddenTopics(hidden))
	}
	return lines
}

func (p *Plan) unresolved() (list []Unresolved) {
	for _, f := range p.findings {
		if f.records != nil {
			list = append(list, *f.records)
		}
	}
	return list
}

func (p *Plan) warn(format string, a ...any) {
	p.Warnings = slicesx.AppendNew(p.Warnings, fmt.Sprintf(format, a...))
}
