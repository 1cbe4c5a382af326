// Package diagnose turns views into a report for an operator: blocking transactions,
// stuck groups, missing ACLs and audit findings, each with advice.
//
// Printed commands are complete and quoted for a shell. A command that discards
// records follows a warning. Unknown is never reported as healthy. The same inputs
// give the same report.
//
// The package does no network I/O. A Watch receives the views of one or more sweeps
// and reports which verdicts another sweep could settle.
package diagnose

import (
	"cmp"
	"regexp"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/auditcheck"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/grant"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Options select a report's subjects and supply the values for its commands.
type Options struct {
	Selection

	// SeenProducers reports whether an application was seen to have a transactional producer. Nil assumes so.
	SeenProducers func(application string) bool
	// ApplicationOfID returns the application of a transactional ID. It may be nil.
	ApplicationOfID func(id string) string
	// PossibleGroups returns every name that a declared application's groups can have, or nil if they are
	// too many. It may be nil.
	PossibleGroups func(application string) []string

	// Bootstrap is the value of --bootstrap-server in commands.
	Bootstrap string
	// CommandConfig is the value of --command-config in commands. Empty omits the flag.
	CommandConfig string
	// Connection holds the names and values of the connection flags for lso-exporter's own
	// commands. If it is empty, they get Bootstrap and CommandConfig.
	Connection [][2]string
	// Principal returns the principal for ACL commands, such as "User:exporter". It may
	// only be known after connecting.
	Principal func() string
	// Authorization decides whether a missing ACL gets a command. Default: Kafka's ACLs.
	Authorization advice.Authorization

	// WithholdsRead means that the Read ACL is withheld from some topics on purpose.
	WithholdsRead bool

	// ReadUncommitted matches the groups that use read_uncommitted. Nil matches none.
	ReadUncommitted func(group string) bool

	// TopicsFiltered and GroupsFiltered are set if include or exclude can hide some. They add to the
	// coverage of the views.
	TopicsFiltered, GroupsFiltered bool
	// GroupFilter matches the groups that include and exclude select. Nil matches all.
	GroupFilter func(group string) bool
	// ScopeIDs matches the transactional IDs that a scope follows. Nil matches none.
	ScopeIDs *regexp.Regexp
	// LikelyFilters holds the expressions to suggest if a filter selects nothing.
	LikelyFilters map[lag.Selection]string

	// Unending marks a watch that lasts as long as the process. Its reports have no
	// consume rates.
	Unending bool

	// HeldAfter is the age at which an open or completing transaction counts as blocking.
	HeldAfter time.Duration
	// StillAfter is the time without a commit after which a group is stopped. It is also
	// the time lag at which a consuming group is slow.
	StillAfter time.Duration
	// AbandonedAfter is how long records may wait for a group without members before nobody expects
	// it to run. Default: 24h.
	AbandonedAfter time.Duration
}

// Status is a report's overall result.
type Status string

// The statuses.
const (
	Healthy  Status = "healthy"   // nothing is blocked, and everything relevant was read
	HeldBack Status = "held_back" // a partition or group has a confirmed finding
	Unknown  Status = "unknown"   // nothing is known to be blocked, but the data is incomplete
)

// ExitCode returns the process exit status.
func (s Status) ExitCode() int {
	switch s {
	case Healthy:
		return 0
	case HeldBack:
		return 1
	default:
		return 2
	}
}

// Format is the version of the JSON schema. It increases when a field is removed or changes its
// meaning, but not when a field is added.
const Format = 1

// Report is the result of a diagnosis. docs/reference/formats.md documents its JSON form.
type Report struct {
	Format int    `json:"format"`
	Status Status `json:"status"`

	// Summary is the result in one sentence.
	Summary string `json:"summary"`
	// Headline is a shorter result, which names the most urgent problem. Notes are the sentences that
	// complete it. The text and the status page show these two.
	Headline string   `json:"headline,omitempty"`
	Notes    []string `json:"notes,omitempty"`

	// At is the end of the last sweep. WatchedSeconds is the time since the first.
	At             time.Time `json:"at"`
	Sweeps         int       `json:"sweeps"`
	WatchedSeconds float64   `json:"watched_seconds"`

	Cluster Cluster `json:"cluster"`

	// KafkaFault is absent unless a part of the selection waits for Kafka.
	KafkaFault *KafkaFault `json:"kafka_fault,omitempty"`
	// Alerts lists a running exporter's alerts, most urgent first.
	Alerts []Alert `json:"alerts,omitempty"`
	// Conditions lists everything that is wrong. The status is HeldBack if there is any.
	Conditions []Condition `json:"conditions"`
	// Transactions are the blocking transactions, worst first.
	Transactions []Transaction `json:"transactions"`
	// Groups are the findings on groups, worst first.
	Groups []Group `json:"groups"`
	// Forecasts has the outlook of the groups that are behind, earliest deadline first.
	Forecasts []Forecast `json:"forecasts,omitempty"`
	// Downstream lists the groups that starve behind a blocked application, and Untraced where
	// a pipeline could not be followed. Only a one-off diagnosis has them.
	Downstream []Downstream `json:"downstream_groups,omitempty"`
	Untraced   []Untraced   `json:"untraced_groups,omitempty"`
	// Missing lists the missing ACLs.
	Missing []Missing `json:"missing_rights"`
	// NotRead lists the other collection errors.
	NotRead []NotChecked `json:"not_read"`
	// Audit lists configuration risks to exactly-once. It does not affect the status.
	Audit Audit `json:"audit"`

	producers []Producer
}

// Producers returns the selected producers. A report that was decoded from JSON has none.
func (r *Report) Producers() []Producer { return r.producers }

// Cluster has the size of the examined part of the cluster.
type Cluster struct {
	ID         string `json:"id,omitempty"`
	Brokers    int    `json:"brokers"`
	Topics     int    `json:"topics"`
	Partitions int    `json:"partitions"`
	Groups     int    `json:"groups"`
	// Bootstrap holds the bootstrap servers of a running exporter.
	Bootstrap string `json:"bootstrap,omitempty"`
}

// NotChecked is something that was not examined, such as a collection error. Missing lists the ACLs.
type NotChecked struct {
	// Kind is a kind of lag.Miss, or "failure" if nothing could be read.
	Kind     string `json:"kind"`
	Subject  string `json:"subject"`
	Count    int    `json:"count"`
	Detail   string `json:"detail,omitempty"`
	Sentence string `json:"sentence"`
	// Harmless means that the status does not depend on the missing data.
	Harmless bool `json:"harmless,omitempty"`
}

// reporter builds a report from a Watch.
type reporter struct {
	Options
	*Watch
	view     *lag.View
	selected Selected
	report   *Report
	// audited is the last audit, or nil.
	audited *lag.Audit
	// acls decides which of the missing ACLs are safe to grant.
	acls grant.Evidence
	// drafts are the blocking transactions, worst first. The report gets them once their advice is final.
	drafts []*transactionDraft
	// named holds the groups already listed under a transaction.
	named map[groupOn]bool
	// blocked holds the blocked groups of each partition, once they were needed.
	blocked map[condition.Subject][]string
	// consumed holds the partitions of the selected groups, once they were needed.
	consumed map[condition.Subject]bool
	// relatedIDs holds the transactional IDs to which the selected groups' alerts refer, once they were needed.
	relatedIDs map[string]bool
	// stages, groupOutputs and upstream describe the pipelines around the selected groups, once they were needed.
	stages       *pipelines
	groupOutputs *groupOutputs
	upstream     map[string]string
	// lostMarkers names a transaction that has lost a marker, by its ID and by its application.
	lostMarkers map[string]string
	// alerting holds the selection's alerts that have not ended, most urgent first.
	alerting []*alert.Alert
	// unendedAlerts also holds those outside the selection. It is nil until alertOn needs it.
	unendedAlerts map[alert.Key]*alert.Alert
	// hangs counts the transactions that need a repair. repairAll repairs them all, if there are several.
	hangs     int
	repairAll string
}

// groupOn is a group on a topic.
type groupOn struct{ group, topic string }

// reporter returns a reporter with an empty report.
func (w *Watch) reporter() *reporter { return w.reporterWith(w.options) }

func (w *Watch) reporterWith(o Options) *reporter {
	covered := &w.last.Coverage
	// A command that is given names filters by them, which hides nothing that it needs.
	hidesTopics := covered.TopicsFiltered && len(w.options.Topics) == 0
	hidesGroups := covered.GroupsFiltered && len(w.options.Groups) == 0
	o.TopicsFiltered = o.TopicsFiltered || hidesTopics
	o.GroupsFiltered = o.GroupsFiltered || hidesGroups
	selected := o.In(w.last)
	selected.limitDeclared(o.possibleGroups)
	o.Selection = selected.named
	r := &reporter{Options: o, Watch: w, view: w.last, selected: selected, audited: cmp.Or(auditcheck.WithGroups(w.audit, w.last), w.last.Audit), named: make(map[groupOn]bool), report: &Report{
		Format: Format, At: w.last.Ended, Sweeps: w.sweeps, WatchedSeconds: w.last.Ended.Sub(w.started).Seconds(),
		Conditions: []Condition{}, Groups: []Group{}, Missing: []Missing{}, NotRead: []NotChecked{},
	}}
	r.report.producers = r.selectedProducers()
	return r
}

// Report returns the report on the last view. It panics before the first See.
func (w *Watch) Report() *Report { return w.reporter().build() }

// ReportOn is Report for another selection.
func (w *Watch) ReportOn(s Selection) *Report {
	o := w.options
	o.Selection = s
	return w.reporterWith(o).build()
}

func (r *reporter) build() *Report {
	r.count()
	r.transactions()
	r.groups()
	r.deferToKafka()
	r.report.Transactions = r.finishedTransactions()
	r.conditions()
	r.alerts()
	r.forecasts()
	r.collectMissingACLs()
	r.collectionErrors()
	r.uncheckedHangs()
	r.coverage()
	r.findings()
	r.conclude()
	r.notePairs()
	r.noteDeclarations()
	return r.report
}

// count sets the cluster's size.
func (r *reporter) count() {
	c := &r.report.Cluster
	if cluster, known := r.view.Cluster.Get(); known {
		c.ID, c.Brokers = cluster.ID, len(cluster.Brokers)
	}
	if r.Unending {
		c.Bootstrap = r.Bootstrap
	}
	c.Topics, c.Partitions, c.Groups = len(r.view.Topics), r.view.PartitionCount(), len(r.view.Groups)
}

// partition returns a partition of the view, or nil.
func (r *reporter) partition(topic string, number int32) *lag.PartitionView {
	t := r.view.Topic(topic)
	if t == nil {
		return nil
	}
	return t.Partition(number)
}

// alertOn returns the alert of a kind on a subject, or nil if there is none or it has ended.
func (r *reporter) alertOn(kind *condition.Kind, subject condition.Subject) *alert.Alert {
	if r.unendedAlerts == nil {
		r.unendedAlerts = make(map[alert.Key]*alert.Alert)
		for i := range r.decided.All {
			if a := &r.decided.All[i]; a.State != alert.Ended {
				r.unendedAlerts[a.Key] = a
			}
		}
	}
	return r.unendedAlerts[alert.Key{Name: kind.Alert, Subject: subject}]
}
