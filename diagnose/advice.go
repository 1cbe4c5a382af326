package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// advise adds figures and commands to the conditions on deadlines and losses.
func (r *reporter) advise(out *Condition, c *condition.Condition) {
	f := r.judged.Forecasts.Of(c.Group, c.Topic)
	if c.Service != outage.Served && c.Kind.Timing != condition.WallTime {
		out.NextStep = alert.StepDuringOutage(c.Service, &r.view.Outages)
	}
	switch c.Kind {
	case condition.Unavailable:
		r.describeFault(out)
	case condition.Undelivered:
		r.adviseOnUndelivered(out, c)
	case condition.Unchecked, condition.Unproven:
		out.Commands = []string{r.commands().CheckHangs(r.endedBehind(c))}
	case condition.Exposed:
		r.adviseOnRecords(out, c)
	case condition.ProofUnreadable:
		r.adviseOnUnreadable(out, c)
	case condition.OutageUnchecked:
		r.adviseOnDoubts(out, c)
	case condition.Stopped, condition.NotRecovered, condition.MayBeStopped:
		if a := r.alertOn(c.Kind, c.Subject); a != nil && c.Service == outage.Served {
			out.NextStep = r.stepForStop(a)
			if cause := a.Cause(); cause != "" {
				out.Meaning = slices.Insert(out.Meaning, 0, cause)
			}
		}
	case condition.NotCommitting:
		if r.namesForeignID(c) {
			out.Meaning = []string{c.Kind.Impact, "Several of its transactional IDs fail. Its alert names one that fails on other topics."}
		}
	case condition.FallingBehind:
		out.NextStep = cmp.Or(c.Hint, out.NextStep)
	case condition.Skipped:
		r.adviseOnSkips(out, c, slices.DeleteFunc(slices.Clone(f.Skips), isMove))
	case condition.OffsetsMoved:
		out.Commands = r.rewindCommands(slices.DeleteFunc(slices.Clone(f.Skips), func(k history.Skip) bool {
			return !isMove(k) || r.view.Ended.Sub(k.At) >= condition.EventLasts
		}))
		out.NextStep += " Stop its consumers first." + r.whoseFile()
	case condition.OffsetsRemoved:
		for _, removal := range r.judged.Removals {
			if removal.Key == (history.Key{Group: c.Group, Topic: c.Topic}) {
				out.Commands = append(out.Commands, r.restoreCommands(removal)...)
			}
		}
		out.NextStep += " If they have started since, stop them first. The group then processes the later records again." + r.whoseFile()
	case condition.RetentionNear, condition.RetentionImminent:
		if c.Deleted > 0 {
			return // the deadline has passed
		}
		out.Explained = c.Kind == condition.RetentionNear && r.judged.Holds(condition.RetentionImminent, c.Subject)
		out.Meaning = append(out.Meaning, cmp.Or(newForecast(f, r.view.Retention[c.Topic]).Sentence, "The deadline of some partitions is unknown."))
		r.adviseOnDeadline(out, c)
	}
}

func (r *reporter) adviseOnSkips(out *Condition, c *condition.Condition, skips []history.Skip) {
	const latest = 10
	for _, k := range skips[max(0, len(skips)-latest):] {
		what := "were deleted first. It may have fetched some of them before"
		if k.Cause == history.Reset {
			what = "still existed. Its commit passed them so fast that it may have reset to the end"
		}
		out.Meaning = append(out.Meaning, fmt.Sprintf("Partition %d: offsets %d to %d (%s) %s.", k.Partition, k.From, k.To-1, text.Number(k.Offsets()), what))
	}
	out.NextStep = advice.UnlessPurged + "increase the retention or make the group faster."
	if c.Deadline.Backdated > 0 {
		out.NextStep = advice.FixTimestamps
	}
	out.NextStep += " Only the source can restore the deleted records."
	out.Commands = append(out.Commands, r.rewindCommands(skips)...)
	if len(out.Commands) > 0 {
		out.NextStep += " If the consumers' log confirms a reset to the end, stop them and rewind. The group then also processes every later record again." + r.whoseFile()
	}
}

func isMove(k history.Skip) bool { return k.Cause == history.Moved }

// rewindCommands returns the command for each partition on which skipped records still exist.
func (r *reporter) rewindCommands(skips []history.Skip) (commands []string) {
	var rewound []int32
	for _, k := range skips {
		p := r.partition(k.Topic, k.Partition)
		if k.Cause == history.Deleted || p == nil || slices.Contains(rewound, k.Partition) {
			continue
		}
		if start, _ := p.LogStart.Get(); start < k.To { // some of the records still exist
			rewound = append(rewound, k.Partition)
			commands = append(commands, r.resetCommand(k.Group, k.Topic, k.Partition, max(k.From, start)))
		}
	}
	return commands
}

// restoreCommands returns the commands that commit removed offsets again.
func (r *reporter) restoreCommands(removal history.Removal) (commands []string) {
	for _, last := range removal.Offsets {
		commands = append(commands, r.resetCommand(removal.Group, removal.Topic, last.Partition, last.Offset))
	}
	return commands
}

func (r *reporter) resetCommand(group, topic string, partition int32, to lag.Offset) string {
	return fmt.Sprintf("%s --to-offset %d --execute", r.resetOf(group, topic, partition), to)
}

// resetOf returns the start of a command that resets some partitions. Without their numbers, Kafka's tool would
// reset the healthy partitions of the topic too.
func (r *reporter) resetOf(group, topic string, partitions ...int32) string {
	numbers := make([]string, len(partitions))
	for i, n := range partitions {
		numbers[i] = fmt.Sprint(n)
	}
	kind := r.typeOf(group)
	return fmt.Sprintf("%s --reset-offsets %s %s", r.changingTool(scriptFor(kind)), quote.Option("--group", group), topicOption(kind, topic+":"+strings.Join(numbers, ",")))
}

// describeOffsets returns the command that prints a group's committed offsets.
func (r *reporter) describeOffsets(group string) string {
	kind := r.typeOf(group)
	command := r.tool(scriptFor(kind)) + " --describe " + quote.Option("--group", group)
	if kind == lag.StreamsGroup {
		command += " --offsets --verbose" // otherwise the tool prints only the lag
	}
	return command
}

// typeOf returns a group's type, which is unknown once the group is deleted.
func (r *reporter) typeOf(group string) lag.GroupType {
	if g := r.view.Group(group); g != nil {
		return g.Type
	}
	return lag.UnknownGroup
}

// adviseOnDeadline offers to double the limits of a topic, if that would keep the records.
func (r *reporter) adviseOnDeadline(out *Condition, c *condition.Condition) {
	const least = time.Hour // leaves time to find the cause
	retention, d := r.view.Retention[c.Topic], c.Deadline
	var values string
	switch d.Limit {
	case forecast.OffsetExpiry:
		out.NextStep = "Start a member of the group, which keeps its offsets. If you cannot, save the output of this command:"
		out.Commands = []string{r.describeOffsets(c.Group)}
		return
	case forecast.Tombstones:
		values = fmt.Sprint("delete.retention.ms=", max(2*d.Of, least).Milliseconds())
	default:
		values = extension(retention, least)
	}
	if d.Backdated > 0 {
		out.NextStep = advice.FixTimestamps + " The next record is dated " + text.Span(d.Backdated) + " ago."
		if d.Backdated >= max(2*d.Of, least) {
			out.NextStep += " Doubling the retention would not keep it."
			return
		}
	}
	out.NextStep += " Check the free disk space first: this command at least doubles what the topic keeps." + r.whoseFile()
	out.Commands = []string{fmt.Sprintf("%s --alter --entity-type topics %s --add-config %s", r.changingTool("kafka-configs.sh"), quote.Option("--entity-name", c.Topic), values)}
}

// extension returns the properties that double a topic's retention.
func extension(r lag.Retention, least time.Duration) string {
	var values []string
	if limit, limited := r.Time.Get(); limited {
		values = append(values, fmt.Sprint("retention.ms=", max(2*limit, least).Milliseconds()))
	}
	if limit, limited := r.Bytes.Get(); limited {
		values = append(values, fmt.Sprint("retention.bytes=", max(2*limit, limit))) // doubling can overflow
	}
	return strings.Join(values, ",")
}

// deferToKafka replaces the advice of the entries that Kafka does not serve, and adds the fault if
// that fault concerns the selection. It runs after the entries are added.
func (r *reporter) deferToKafka() {
	outages, deferred := &r.view.Outages, false
	if !outages.Recent() && outages.Reported() == nil {
		return
	}
	for _, t := range r.drafts {
		stall := r.judged.Find(condition.Stalled, condition.OfPartition(t.Partitions[0].Topic, t.Partitions[0].Partition))
		if stall != nil && stall.AwaitsKafka() && !t.mayHoldCommitted {
			t.Remedy, t.Commands, t.Runbook = nil, nil, runbookOf(condition.Unavailable)
			t.remedyIfSinkIsDown() // the timeout keeps running
			t.Remedy = append(t.Remedy, r.stepsDuringOutage(stall.Service)...)
			deferred = true
		}
	}
	for i := range r.report.Groups {
		g := &r.report.Groups[i]
		service := outages.Clock(outage.Group(g.Group)).Service()
		if service == outage.Unserved && g.Kind == KindUndetermined && !g.mayBeOutOfRange() {
			g.Headline = fmt.Sprintf("group %s on %s has not committed, and may be waiting for Kafka", quote.Name(g.Group), g.names())
			g.Meaning = []string{"This time does not count toward its alerts."}
			g.unserved = outages.Fault != nil && slices.Contains(outages.Fault.Groups, g.Group)
		}
		outOfRange := g.Kind == KindLost || g.Kind == KindAhead
		if service != outage.Served && len(g.Remedy) > 0 && !outOfRange {
			g.Remedy, g.Commands, g.Runbook = r.stepsDuringOutage(service), nil, runbookOf(condition.Unavailable)
			deferred = true
		}
	}
	f := outages.Reported()
	if f == nil || outages.Unreachable() {
		return
	}
	if deferred || r.selectsFault(f) {
		r.report.KafkaFault = newKafkaFault(outages)
	}
}

func (r *reporter) stepsDuringOutage(service outage.Service) []string {
	return []string{alert.StepDuringOutage(service, &r.view.Outages)}
}

// selectsFault reports whether a selected group or application waits, or a selected topic is impaired.
func (r *reporter) selectsFault(f *outage.Fault) bool {
	ofTopic := slices.ContainsFunc(f.Partitions, func(i *outage.Impairment) bool { return slices.Contains(r.Topics, i.Topic) })
	return !r.Narrowed() || ofTopic || slices.ContainsFunc(f.Groups, r.selected.NamesGroup) || slices.ContainsFunc(f.Applications, r.selected.HasApplication)
}

// describeFault gives the fault's condition the text of its alert.
func (r *reporter) describeFault(out *Condition) {
	text := alert.FaultText(&r.view.Outages)
	out.Headline, out.NextStep = text.Title, text.Step
	out.Meaning = []string{text.WholeDetail()}
	out.Commands = []string{r.tool("kafka-topics.sh") + " --describe --under-min-isr-partitions"}
}
