package recovery_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// logged is a record in the log, with the status that its marker gives it.
type logged struct {
	logread.Record
	producer int64
	status   string
}

func (tr *trial) readLog() (records []logged) {
	var listing struct {
		Batches []struct {
			Producer int64 `json:"producer_id"`
			Status   string
			Control  bool
			Records  []logread.Record
		}
	}
	tr.Must(json.Unmarshal([]byte(tr.Command(0, "inspect --topic orders --partition 0 --from 0 --max-batches 1000 --records --output json")), &listing))
	for _, b := range listing.Batches {
		for _, r := range b.Records {
			if !b.Control {
				records = append(records, logged{r, b.Producer, b.Status})
			}
		}
	}
	return records
}

var undeliveredOffsets = regexp.MustCompile(`Undelivered records of .*?: \d+, at offsets (\d+) to (\d+)`)

// covers reports whether a report has a finding on an open or an aborted original.
func covers(report diagnose.Report, r logged) bool {
	if r.status == "open" {
		return slices.ContainsFunc(report.Transactions, func(t diagnose.Transaction) bool {
			return t.HeldBack && t.Verdict.NeedsRepair() && t.ProducerID != nil && int64(*t.ProducerID) == r.producer
		})
	}
	for _, c := range report.Conditions {
		for _, match := range undeliveredOffsets.FindAllStringSubmatch(strings.Join(c.Meaning, " "), -1) {
			first, _ := strconv.ParseInt(match[1], 10, 64)
			last, _ := strconv.ParseInt(match[2], 10, 64)
			if first <= r.Offset && r.Offset <= last {
				return true
			}
		}
	}
	return false
}

// account requires that each committed record is committed in the log, held by a reported hang,
// or reported as undelivered. In a compacted topic, only a key's newest value counts. It also
// requires that nothing is reported as undelivered once all records are committed in the log.
func (tr *trial) account(report diagnose.Report) error {
	want, originals := make(map[string]int), make(map[int64]bool)
	newest := make(map[string]string)
	for _, r := range tr.committed {
		want[string(r.Value)]++
		originals[r.Offset], newest[string(r.Key)] = true, string(r.Value)
	}
	if tr.compacted {
		clear(want)
		for _, value := range newest {
			want[value] = 1
		}
	}
	delivered, reported := make(map[string]int), make(map[string]int)
	for _, r := range tr.readLog() {
		switch {
		case r.status == "committed", r.status == "non_transactional":
			delivered[string(r.Value)]++
		case originals[r.Offset] && covers(report, r):
			reported[string(r.Value)]++
		}
	}
	complete := true
	for value, count := range want {
		complete = complete && delivered[value] >= count
		if delivered[value]+reported[value] < count {
			return fmt.Errorf("%s is missing, but the report says: %s", value, report.Summary)
		}
	}
	if complete && !tr.compacted && slices.ContainsFunc(report.Conditions, func(c diagnose.Condition) bool { return c.Condition == "undelivered" }) {
		return fmt.Errorf("every record is delivered, but the report says: %s", report.Summary)
	}
	return nil
}
