package repair

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
)

// This file keeps what a search could not check. Many partitions usually share one reason, which the
// text gives once.

const cannotBeJudged = " cannot be judged: "

// unchecked records that some records could not be judged, which fails the command.
func (p *Plan) unchecked(records fmt.Stringer, err error) {
	p.Unchecked = appendNew(p.Unchecked, records.String()+cannotBeJudged+err.Error())
}

// uncheckedByReason returns Unchecked with one line per reason.
func (p *Plan) uncheckedByReason() (lines []string) {
	subjects := make(map[string][]string)
	for _, line := range p.Unchecked {
		if subject, reason, found := strings.Cut(line, cannotBeJudged); found {
			subjects[reason] = append(subjects[reason], subject)
		} else {
			lines = append(lines, line)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(subjects)) {
		lines = append(lines, strings.Join(subjects[reason], ", ")+cannotBeJudged+reason)
	}
	return lines
}

// partlyChecked records deleted records that do not fail the command. The remark is a sentence.
func (p *Plan) partlyChecked(tp logread.TopicPartition, remark string) {
	if p.gaps == nil {
		p.gaps = make(map[string][]string)
	}
	p.gaps[remark] = appendNew(p.gaps[remark], tp.String())
}

func (p *Plan) warnOfGaps() {
	for _, remark := range slices.Sorted(maps.Keys(p.gaps)) {
		p.warn("Kafka has deleted records in %s, so those were not checked. %s", strings.Join(p.gaps[remark], ", "), remark)
	}
}

func (p *Plan) warn(format string, a ...any) {
	p.Warnings = appendNew(p.Warnings, fmt.Sprintf(format, a...))
}

// appendNew appends the values that a list does not have yet.
func appendNew[T comparable](list []T, values ...T) []T {
	for _, v := range values {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}
