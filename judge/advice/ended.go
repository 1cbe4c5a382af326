package advice

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// This file has the commands for transactions that have ended. In Kubernetes they name the workload,
// because they must work after the exporter's pod is replaced.

// Deliver returns the step for undelivered records, and the dry run that prints how to carry it out. The
// usual step does not offer --accept-loss, because the command also selects the transactions' other topics.
func (c Commands) Deliver(ends []lag.EndedHang) (step, command string) {
	switch {
	case onlyDoubtful(ends):
		step = "Find their outcome in the application's log, and state it. This dry run prints how."
	case slices.ContainsFunc(ends, func(e lag.EndedHang) bool { return e.MayBeReprocessed }):
		step = "Check whether the application has processed their input again. If not, --commit delivers them. If so, --accept-loss ends this alert. This dry run prints both commands."
	default:
		step = "Deliver them. They get new offsets, so read_uncommitted consumers receive them twice. " + PrintsPlan
	}
	return step, c.CheckHangs(ends)
}

// onlyDoubtful reports whether the outcome of all undelivered records is unknown.
func onlyDoubtful(ends []lag.EndedHang) bool {
	return !slices.ContainsFunc(ends, func(e lag.EndedHang) bool { return !e.OnlyDoubtful() })
}

// CheckHangs returns the dry run that compares the markers of one partition's ended hangs with their outcomes.
func (c Commands) CheckHangs(ends []lag.EndedHang) string {
	return c.Repair(Locate(partsOf(ends)...)...)
}

func partsOf(ends []lag.EndedHang) (parts []Transaction) {
	for _, e := range ends {
		parts = append(parts, Transaction{e.TransactionalID, lag.KnownInt(e.ProducerID), e.Topic, e.Partition, e.Start})
	}
	return parts
}

// FinishCheck is the step for records that the exporter could not check.
const FinishCheck = "Finish the check with this dry run, which prints the next steps."

// CheckOutage returns the step and the command for what the check after an outage has left in doubt. No
// command finds records that an election has removed, so the command is empty if only those are left.
func (c Commands) CheckOutage(check lag.OutageCheck) (step, command string) {
	const truncated = "No repair finds records that an unclean election has removed: compare the truncated partitions with the application's log, and produce the missing records again."
	var ranges []Flag
	var topics []string
	for _, d := range check.Doubts {
		if d.Reason != lag.OutcomeTruncated {
			ranges = append(ranges, RangeOf(d))
			topics = append(topics, d.Topic)
		}
	}
	step = FinishCheck
	switch {
	case len(ranges) == 0 && !check.Unlisted:
		return truncated, ""
	case len(ranges) < len(check.Doubts):
		step = truncated + " " + step
	}
	fitsCommand := len(ranges) == 1 || usable(ranges)
	if fitsCommand && !check.Unlisted {
		return step, c.Repair(ranges...)
	}
	selection := repeated("--topic", topics)
	if check.Unlisted || !usable(selection) {
		selection = []Flag{{Name: "--all"}}
	}
	return step, c.Repair(append(selection, Flag{"--since", check.LastRead.UTC().Format(time.RFC3339)})...)
}

// Listing returns the flags with which inspect lists the records in a range.
func Listing(d lag.Doubt) []Flag {
	return []Flag{{"--topic", d.Topic}, {"--partition", fmt.Sprint(d.Partition)}, {"--from", fmt.Sprint(d.First)}, {"--to", fmt.Sprint(d.Last)}, {Name: "--records"}}
}
