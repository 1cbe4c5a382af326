package config

import (
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
)

// Transactions is how transactions are looked up and counted.
type Transactions struct {
	// LookUpAfter is how long an LSO must be stalled before its blocker is looked up.
	LookUpAfter time.Duration
	// CensusInterval is the minimum time between two counts of transactional IDs.
	CensusInterval time.Duration
	// Applications maps transactional IDs to applications; never nil.
	Applications *NamingPatterns
	// Durations replaces the learned transaction duration of matching applications.
	Durations Cadences
	// Outcomes enables the reads that determine the outcome of a hanging transaction.
	Outcomes bool
	// ProofDirectory receives the proof of those outcomes, unless it is empty.
	ProofDirectory string
}

// listedDuration returns the duration that transactions.durations gives a transactional ID, or 0. An entry applies to
// the name of the ID's application, and to the name that release 0.5.0 derived. An entry that matches
// only the present name takes precedence.
func (t Transactions) listedDuration(id string) time.Duration {
	entries := t.Durations.entries
	if len(entries) == 0 {
		return 0 // the names are slow to derive
	}
	name, former := t.Applications.Of(id), t.Applications.nameIn(release050, id)
	at := t.Durations.Index(name)
	if at >= 0 && !entries[at].Names.MatchString(former) {
		return entries[at].Cycle
	}
	return t.Durations.Of(former)
}

const proofDirectoryKey = "transactions.proof_directory"

var transactionSettings = []setting{
	duration("transactions.look_up_after", "transactions.look-up-after", "How long the last stable offset must be stalled before the exporter looks up the transaction. The first sweep looks up all open transactions.",
		func(c *Config) *time.Duration { return &c.Transactions.LookUpAfter }, time.Second, time.Hour),

	duration("transactions.census_interval", "transactions.census-interval", "Minimum time between two counts of transactional IDs.",
		func(c *Config) *time.Duration { return &c.Transactions.CensusInterval }, time.Minute, 24*time.Hour),
	namingPatterns("transactions.applications", "transactions.applications", "Patterns that derive the `application` label from a transactional ID. The first match applies. An entry is a regular expression with one capture group, or one of `streams`, `flink`, `connect`, `spring`, `seatunnel`, `ulid`, `nanoid`, `kubernetes` (pod names) and `plain` (IDs without digits). Unmatched IDs become `other`. So do undeclared names beyond the limit of 200, in ID counts and transaction log metrics.",
		func(c *Config) **NamingPatterns { return &c.Transactions.Applications }),
	cadences("transactions.durations", "transactions.durations", "Transaction durations that replace the learned ones. Each entry is a regular expression for the `application` label and a duration, such as `sessions 10m`. The first matching entry applies. A transaction may take 1.5 times that duration.",
		func(c *Config) *Cadences { return &c.Transactions.Durations }),

	boolean("transactions.outcomes", "transactions.outcomes", "Determine whether a hanging transaction was committed or aborted, and keep the proof. This needs the Read ACL on its topic and on `__transaction_state`. No log is read without a hang, an outage or a transaction that spans a leader election.",
		func(c *Config) *bool { return &c.Transactions.Outcomes }),
	plainText(proofDirectoryKey, "transactions.proof-directory", "Directory that receives the proof of each outcome, so that it outlasts the process. If it is empty, the variable STATE_DIRECTORY supplies it, which the systemd unit and the standalone chart set. Without either, the proof is only in memory.",
		func(c *Config) *string { return &c.Transactions.ProofDirectory }, anyText),
}

func defaultTransactions() Transactions {
	return Transactions{LookUpAfter: defaults.LookUpAfter, CensusInterval: time.Minute, Applications: defaultApplications(), Outcomes: true}
}

// stateDirectoryVariable names the directories that a service may write to, separated by colons.
// systemd sets it for a unit with StateDirectory, and the standalone chart does the same.
const stateDirectoryVariable = "STATE_DIRECTORY"

// applyStateDirectory keeps the proof in the service's first state directory, unless a source names
// another. An empty setting names none, because a file from "config print" can have one.
func (l *Loaded) applyStateDirectory() {
	first, _, _ := strings.Cut(l.environment[stateDirectoryVariable], ":")
	if l.config.Transactions.ProofDirectory != "" || first == "" {
		return
	}
	l.config.Transactions.ProofDirectory = first
	l.origins[proofDirectoryKey] = Origin{Source: fromEnvironment, Key: stateDirectoryVariable}
}
