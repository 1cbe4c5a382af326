package condition

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// ProofUnreadable holds while kept proof cannot be read. Its subject is the cluster, because a file's name
// need not show a partition.
var ProofUnreadable = &Kind{
	Name: "proof_unreadable", Alert: "KafkaTransactionProofUnreadable", Level: Cluster, Timing: WallTime,
	Summary:  "cannot read some of its proof of transaction outcomes",
	Impact:   "Committed records may have been aborted, and no other alert would say so.",
	NextStep: "Make the file readable, or restore it from a copy. If you cannot, check its transaction with lso-exporter repair, and then move the file out of the proof directory.",
	Meaning:  "A file in the proof directory is damaged, of a later version or inaccessible, and its transaction is not settled.",
	Runbook:  "proof-files",
	finder:   whileProofFault(func(f lag.ProofFaults) string { return DescribeUnreadable(f.Unreadable) }),
}

// DescribeUnreadable names the first few sources, each with its cause and its fix.
func DescribeUnreadable(sources []lag.UnreadableProof) string {
	const most = 2 // their names are long, and a detail must fit into a label
	var details []string
	for _, u := range sources[:min(len(sources), most)] {
		details = append(details, fmt.Sprintf("%q: %s.", u.Source, labelText(u.Reason)))
	}
	if len(sources) > most {
		details = append(details, fmt.Sprintf("The log names %d more.", len(sources)-most))
	}
	return strings.Join(details, " ")
}

// ProofUnsaved holds while proof waits for a directory that cannot be written.
var ProofUnsaved = &Kind{
	Name: "proof_unsaved", Alert: "KafkaTransactionProofUnsaved", Level: Cluster, Timing: WallTime,
	Summary:  "cannot save its proof of transaction outcomes",
	Impact:   "A restart of the exporter would lose that proof, and any page on undelivered records that rests on it.",
	NextStep: "Free space in transactions.proof_directory, or make it writable. Do not restart the exporter before that, unless you have repaired the transactions.",
	Meaning:  "The exporter has proof only in memory, because it cannot write to its proof directory.",
	Runbook:  ProofUnreadable.Runbook,
	finder: whileProofFault(func(f lag.ProofFaults) string {
		if f.Unsaved == 0 {
			return ""
		}
		return fmt.Sprintf("Writing %s to %q has failed: %s.", text.Count(f.Unsaved, "proof"), f.Directory, labelText(f.Failure))
	}),
}

// whileProofFault returns the finder of a condition that holds while its detail is not empty.
func whileProofFault(describe func(lag.ProofFaults) string) func() func(*evaluation) {
	return func() func(*evaluation) {
		var since time.Time
		return func(s *evaluation) {
			detail := describe(s.Proof)
			if detail == "" {
				since = time.Time{}
				return
			}
			since = cmp.Or(since, s.Ended)
			s.put(Condition{For: s.Ended.Sub(since), Detail: detail})
		}
	}
}

// OfProof reports whether the conditions of a kind are about the exporter's own proof.
func (k *Kind) OfProof() bool { return k == ProofUnreadable || k == ProofUnsaved }

// NamedHangs returns the transactions that the names of some unreadable files show.
func NamedHangs(sources []lag.UnreadableProof) (hangs []lag.EndedHang) {
	for _, u := range sources {
		if u.Hang.Topic != "" {
			hangs = append(hangs, u.Hang)
		}
	}
	return hangs
}
