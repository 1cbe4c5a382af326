package alert

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// A text is a label value with a limited length, so its lists end after some items. The report has all.
const (
	maxBrokers = 6
	maxTopics  = 4
	maxWaiting = 5
)

// effects says what each availability means, in the order of a text.
var effects = []struct {
	outage.Availability
	text string
}{
	{outage.NoLeader, "No leader"},
	{outage.TooFewReplicas, "Too few in-sync replicas"},
	{outage.Unknown, "Probably unavailable"},
}

// FaultText returns the text on the fault of a set, without a command. The set must have a fault.
func FaultText(outages *outage.Set) Text {
	f := outages.Reported()
	t := Text{
		Title: "Kafka " + condition.Unavailable.Summary + ": " + describeBrokers(outages), Step: restoreStep(outages, outage.AllProven(f.Partitions)),
		Detail: describeImpairments(f.Partitions), Deadline: f.Deadline,
	}
	if !f.Proven() {
		t.Title = "Kafka may be unable to serve its applications: " + describeBrokers(outages)
	}
	if missing := outages.MissingBrokers(); len(missing) > maxBrokers {
		t.Detail = sentences("All missing brokers: "+listBrokers(missing, len(missing))+".", t.Detail)
	}
	if outages.Fault == nil {
		t.Waiting = listNames("Groups that may wait", f.Groups)
		return t
	}
	if !f.Deadline.IsZero() {
		t.Waiting = fmt.Sprintf("A transaction of %q times out at %s.", f.DeadlineOf, f.Deadline.UTC().Format("15:04 MST"))
	}
	t.Waiting = sentences(t.Waiting, listNames("Waiting groups", f.Groups), listNames("Waiting producers", f.Applications))
	return t
}

// describeBrokers names the brokers that are down, or else the brokers whose replicas have fallen
// behind.
func describeBrokers(outages *outage.Set) string {
	brokers, state := outages.MissingBrokers(), "down"
	if len(brokers) == 0 {
		brokers, state = outages.LaggingBrokers(), "out of sync"
	}
	if outages.Outdated() {
		state = "unreachable for the exporter"
	}
	switch len(brokers) {
	case 0:
		return "partitions have no leader"
	case 1:
		return "broker " + listBrokers(brokers, maxBrokers) + " is " + state
	}
	return "brokers " + listBrokers(brokers, maxBrokers) + " are " + state
}

func listBrokers(brokers []int32, limit int) string {
	var ids []string
	for _, id := range brokers {
		ids = append(ids, strconv.Itoa(int(id)))
	}
	return listUpTo(ids, limit)
}

// restoreStep returns the first step for a fault. Only a proven fault clears the applications.
func restoreStep(outages *outage.Set, proven bool) string {
	switch {
	case !proven && outages.Outdated():
		return "The metadata still lists these brokers. The controller quorum may be lost, or the network path to them may be cut. " +
			"Check both. If Kafka works, check the applications."
	case !proven:
		return "Restore the brokers. ACLs hide whether they are the cause, so check the applications too."
	case len(outages.MissingBrokers()) == 0:
		return condition.Unavailable.NextStep + " The brokers are listed, so check their disks and the network between them."
	}
	return condition.Unavailable.NextStep
}

// describeImpairments names a topic's only impaired partition, and counts them if there are more.
func describeImpairments(impaired []*outage.Impairment) (text string) {
	for _, effect := range effects {
		var first []outage.Key
		counts := make(map[string]int)
		for _, i := range impaired {
			if i.Availability != effect.Availability {
				continue
			}
			if counts[i.Topic] == 0 {
				first = append(first, i.Key)
			}
			counts[i.Topic]++
		}
		var names []string
		for _, key := range first {
			name := quote.Name(key.String())
			if n := counts[key.Topic]; n > 1 {
				name = fmt.Sprintf("%s (%d partitions)", quote.Name(key.Topic), n)
			}
			names = append(names, name)
		}
		if len(names) > 0 {
			text = sentences(text, effect.text+": "+listUpTo(names, maxTopics)+".")
		}
	}
	return text
}

func listNames(heading string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	names = slices.Clone(names)
	for i := range names {
		names[i] = quote.Name(names[i])
	}
	return heading + ": " + listUpTo(names, maxWaiting) + "."
}

// StepDuringOutage returns the advice for a group or a transaction whose clock has stopped.
func StepDuringOutage(service outage.Service, outages *outage.Set) string {
	if service == outage.Recovering && !onlySuspected(outages) {
		return "Kafka has just recovered from a fault. Check that the application reconnects."
	}
	return describeService(outages) + ": " + describeBrokers(outages) + ". " + restoreStep(outages, !onlySuspected(outages))
}

// onlySuspected reports whether a client may wait for a fault that is not proven. A suspicion for which
// nobody waits does not weaken a proven fault.
func onlySuspected(outages *outage.Set) bool {
	if !outages.Suspected() {
		return false
	}
	proven := outages.Fault != nil && outage.AllProven(outages.Fault.Partitions)
	return !proven
}

func describeService(outages *outage.Set) string {
	if onlySuspected(outages) {
		return "Kafka may be unable to serve it"
	}
	return "Kafka cannot serve it"
}

// describeOtherFaults returns what may explain a failure that no fault is known to cause. Kafka does not
// show every partition that an application writes to.
func (w *writer) describeOtherFaults() (text string) {
	if w.otherFaults != "" {
		return w.otherFaults
	}
	outages := &w.view.Outages
	proven := slices.DeleteFunc(slices.Clone(outages.Impaired()), func(i *outage.Impairment) bool { return !i.Availability.Proven() })
	if len(proven) > 0 {
		text = sentences("If it writes to one of these partitions, restore the brokers first.", describeImpairments(proven))
	}
	if len(proven) < len(outages.Impaired()) {
		text = sentences(text, "Check Kafka too: "+describeBrokers(outages)+".")
	}
	w.otherFaults = text
	return text
}

// nameKafka makes Kafka the cause of an alert that began during an outage of its subject.
func (w *writer) nameKafka(t *Text, a *Alert, c *condition.Condition) {
	outages := &w.view.Outages
	switch {
	case c.Kind == condition.Unavailable:
	case a.ofOutage && c.Kind.Timing != condition.WallTime:
		t.Step = StepDuringOutage(c.Service, outages)
	case c.Service == outage.Unserved:
		t.Detail = sentences(describeService(outages)+" now: "+describeBrokers(outages)+".", t.Detail)
	case len(outages.Impaired()) > 0:
		consumerStopped := c.Kind.Alert == condition.Stopped.Alert
		producerStuck := c.Kind == condition.Stalled || c.Kind == condition.NearTimeout || c.Kind == condition.NotCommitting
		if consumerStopped || producerStuck {
			t.Detail = sentences(w.describeOtherFaults(), t.Detail)
		}
	case c.Interrupted:
		t.Detail = sentences("Kafka had a fault meanwhile, and has recovered.", t.Detail)
	}
}

// listUpTo joins the first items. It does not count the rest, because each text is a series.
func listUpTo(items []string, limit int) string { return text.Enumerate(items, limit, "more") }
