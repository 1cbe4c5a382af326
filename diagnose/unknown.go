package diagnose

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
)

// explainUnknown explains why the blocker is unknown and how to identify it.
func (r *reporter) explainUnknown(t *transactionDraft) {
	e, ok := unknownReasons[t.Reason]
	if !ok {
		panic(fmt.Sprintf("diagnose: no sentence for the reason %q of an unknown verdict", t.Reason))
	}
	undecidable := t.Reason == lag.ReasonAPIMissing
	if instead, applies := r.withoutFix(t); applies {
		e, undecidable = instead, true
	}
	t.meaning("%s", e.meaning)
	if t.Deadline != nil {
		t.meaning("This is the oldest ongoing transaction in the partition, and its coordinator aborts it after %s. An older, hanging transaction cannot be ruled out.", clock(*t.Deadline))
		r.remedyIfTwoPhase(t, advice.RestoreFirst)
	}
	if t.mayHoldCommitted {
		t.nameCoveredElsewhere()
		t.remedy("Do not abort it, and do not restart its producer yet: records that were acknowledged as committed appear to lack their marker. "+
			"Save them now, so that the restore command can produce them again:\n%s", r.saveCommand(t.Transaction))
	}
	t.remedyIfSinkIsDown()
	switch {
	case undecidable && !t.mayHoldCommitted && r.awaitsEvidence(t.TransactionalID):
		t.remedy(doNotEndYet)
	case undecidable && t.HeldBack && t.aborts[0] != nil:
		r.explainManualAbort(t)
	case t.Reason == lag.ReasonNoDescribeOnTransactionalID && r.someIDsDenied():
		t.remedy("A Deny ACL, or an ACL of another principal, hides some transactional IDs. Follow diagnose --setup, then run diagnose again.")
	case e.remedy != "":
		t.remedy("%s", e.remedy)
	}
	if t.HeldBack {
		return
	}
	age := time.Duration(t.AgeSeconds * float64(time.Second))
	if age < normalAgeFactor*r.HeldAfter {
		t.meaning("It may be a normal, short transaction.")
		return
	}
	whose := ""
	if t.AgeSource == lag.AgeByProducer {
		whose = " by the producer's timestamps, which a backfill can distort"
	}
	stalled := longest(t.Partitions, func(p *HeldPartition) float64 { return p.StalledSeconds })
	t.meaning("It has been open for %s%s. The stall was observed for %s, and confirming it takes %s.", text.Span(age), whose, text.Span(stalled), text.Span(r.HeldAfter))
	if e.remedy != waitLonger {
		t.remedy(waitLonger)
	}
}

// withoutFix explains an unknown verdict that neither an ACL nor a newer broker would decide. Hosted
// services cause these, and they share their reasons with other causes.
func (r *reporter) withoutFix(t *transactionDraft) (e explanation, applies bool) {
	const unlisted = "No coordinator lists the producer, so the transaction may hang. "
	hasAPIs := t.Reason == lag.ReasonAPIMissing && !denial.LacksTransactionAPIs(r.view)
	seesAllIDs := r.probes().AllTransactionalIDs == lag.Known(true)
	switch {
	case hasAPIs && t.ProducerID == nil:
		return explanation{"The leader does not report which producer holds the partition.", confirmByHand}, true
	case hasAPIs:
		return explanation{unlisted + "That cannot be proven, because Kafka's ACLs do not show whether this cluster hides its transactional ID.", confirmByHand}, true
	case t.Reason == lag.ReasonNoTransactionState && seesAllIDs && r.noACLRevealsLog():
		return explanation{unlisted + "That cannot be proven, because this cluster does not show " + stateTopic + ", which lists the coordinators.", confirmByHand}, true
	}
	return explanation{}, false
}

// remedyIfSinkIsDown adds the step that precedes any wait for an unidentified transaction, and any abort.
func (t *transactionDraft) remedyIfSinkIsDown() {
	if t.sinkStep != "" {
		t.remedy("%s %s", t.sinkStep, advice.RestartNoOther)
	}
}

// normalAgeFactor is the multiple of HeldAfter up to which an age is unremarkable.
const normalAgeFactor = 2

// explanation is the meaning of a reason and the advice for it.
type explanation struct{ meaning, remedy string }

const (
	runAgain   = "Run diagnose again."
	waitLonger = "Run diagnose again with a longer --wait."
	grantACL   = "Grant the missing ACL listed below, then run diagnose again."
)

// confirmByHand is the advice where the exporter cannot decide whether a transaction hangs.
var confirmByHand = "If the stall outlasts transaction.max.timeout.ms (15 minutes by default), the transaction probably hangs. " +
	"Find its producer with the inspect command, and follow " + hangingRunbook + "#with-kafkas-own-tools."

// unknownReasons explains every reason for an unknown verdict.
var unknownReasons = map[lag.Reason]explanation{
	lag.ReasonNone: {
		"The blocking transaction could not be identified.",
		"",
	},
	lag.ReasonNotYetConfirmed: {
		"The transaction appears to be hanging. Confirmation needs a second sweep, and a majority of the brokers must agree on the leaders.",
		waitLonger,
	},
	lag.ReasonStaleAnswer: {
		"The leader's producer state does not match its offsets.",
		"Run diagnose again. If this persists, report a bug.",
	},
	lag.ReasonAmbiguous: {
		"Several transactions are waiting for their markers.",
		runAgain,
	},
	lag.ReasonUnexpectedState: {
		"The coordinator reports a state that gives no verdict. It may be fencing an old producer or expiring the ID.",
		"Run diagnose again. If this persists, check the coordinator's log.",
	},
	lag.ReasonNoReadOnTopic: {
		"The producer is unknown because DescribeProducers needs the Read ACL on the topic.",
		grantACL,
	},
	lag.ReasonReadWithheld: {
		"The producer is unknown because DescribeProducers needs the Read ACL on the topic, which topics.without_read says is withheld.",
		"To find out whether it hangs, run diagnose with --bootstrap-server and the --command-config of a principal that may read the topic.",
	},
	lag.ReasonNoDescribeOnTransactionalID: {
		"The producer's transactional ID was not found. Kafka silently omits transactional IDs without a Describe ACL, so a hidden ID looks the same as an ownerless transaction.",
		grantACL,
	},
	lag.ReasonNoTransactionState: {
		"This principal cannot describe " + stateTopic + ", so the list of coordinators may be incomplete.",
		grantACL + " If you cannot grant it, confirm the hang yourself. " + confirmByHand,
	},
	lag.ReasonNoDescribeOnCluster: {
		"No coordinator lists the producer. An ACL could be hiding its ID, and checking that needs the Describe ACL on the cluster.",
		grantACL,
	},
	lag.ReasonLeaderChanged: {
		"The partition's leader changed during the lookup, or another broker reports a newer leader.",
		runAgain,
	},
	lag.ReasonLeaderUnreachable: {
		"The partition's leader did not respond to the lookup.",
		"Check that broker, then run diagnose again.",
	},
	lag.ReasonCoordinatorLoading: {
		"A transaction coordinator is still loading " + stateTopic + ", as it does after a failover or restart.",
		runAgain,
	},
	lag.ReasonCoordinatorUnreachable: {
		"A transaction coordinator did not respond.",
		"Check the unreachable brokers, then run diagnose again.",
	},
	lag.ReasonCoordinatorUnavailable: {
		"A transaction coordinator is not available. A partition of " + stateTopic + " may have no leader, or the brokers may not yet agree on its new leader.",
		"Bring back the replicas of " + stateTopic + ", then run diagnose again.",
	},
	lag.ReasonAPIMissing: {
		"A broker does not support DescribeProducers, ListTransactions or DescribeTransactions. It may be older than Kafka 3.0, or not be Apache Kafka.",
		confirmByHand,
	},
	lag.ReasonBudget: {
		"A lookup timed out or was throttled, or more partitions are stalled than one sweep looks up.",
		"Check the errors listed below, which name the request and its limit. If there are none, select topics with --topic.",
	},
	lag.ReasonError: {
		"A broker returned an error, which is listed below.",
		runAgain,
	},
}
