package alert

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Options are what the texts and the lifetime of alerts need beyond conditions.
type Options struct {
	// ApplicationOfGroup and DeclaredTogether are those of lag.Policy. They may be nil.
	ApplicationOfGroup func(group string) string
	DeclaredTogether   func(a, b string) bool

	// Address is where this exporter is reached, as --exporter and --proof take it. Without an address,
	// commands read Kafka.
	Address string
	// Connection holds the flags with which a command connects to Kafka.
	Connection []string
	// Cluster is the cluster's name, or empty. An exporter can monitor several clusters.
	Cluster string
	// Container is where commands run. It is nil outside Kubernetes.
	Container *advice.Container
	// Pod is the name of this exporter's pod, and InPod reports whether a member runs in it. Both are
	// optional.
	Pod   string
	InPod func(lag.Member) bool
	// ReadsOutcomes means that a hang gets its outcome soon after its verdict.
	ReadsOutcomes bool
	// KeepFiring is how long Prometheus keeps an alert firing after it has ended.
	KeepFiring time.Duration
	// OnlyTransactions turns off the alerts on consumers. Reports still list them. Prometheus cannot drop them
	// instead: a group's page can stand for its producer's, and lacks the application if it began before that failure.
	OnlyTransactions bool
}

// A writer writes the texts of one view.
type writer struct {
	view       *lag.View
	conditions *condition.Set
	*Options
	clusterID string

	blocked   map[string][]string // the groups that wait, by topic
	relations *relations          // nil until relatedTo needs it
	readers   readers             // nil until standIn needs it
	written   map[string]bool     // the topics that this sidecar's application writes to
	// otherFaults keeps the result of describeOtherFaults, which reads every impaired partition.
	otherFaults string
}

func newWriter(view *lag.View, conditions *condition.Set, o *Options) *writer {
	w := &writer{view: view, conditions: conditions, Options: o, blocked: make(map[string][]string), written: make(map[string]bool)}
	if cluster, known := view.Cluster.Get(); known {
		w.clusterID = cluster.ID
	}
	for i := range conditions.All {
		if c := &conditions.All[i]; c.Kind == condition.Blocked {
			w.blocked[c.Topic] = append(w.blocked[c.Topic], c.Group)
		}
	}
	for _, watch := range view.Scope.OrZero() {
		if watch.Reason == lag.WatchTopic || watch.Reason == lag.WatchTransactionalID {
			w.written[watch.Topic] = true
		}
	}
	return w
}

func (w *writer) commands() advice.Commands {
	return advice.Commands{Connection: w.Connection, Exporter: w.Address, Cluster: w.Cluster, ClusterID: w.clusterID, Container: w.Container}
}

// title joins a subject and what is wrong with it. A group's topic comes last, because pagers cut a
// long title, and generated topics have long names. more follows that topic.
func title(s condition.Subject, wrong string, more ...string) string {
	switch {
	case s.Group != "":
		return fmt.Sprintf("Group %q %s (%s)", s.Group, wrong, strings.Join(append([]string{"topic " + place(s)}, more...), ", "))
	case s.Application != "" && s.Topic != "":
		return fmt.Sprintf("Application %q %s (topic %s)", s.Application, wrong, place(s))
	case s.Topic != "":
		return place(s) + " " + wrong
	case s.Broker != "":
		return "Broker " + s.Broker + " " + wrong
	}
	return fmt.Sprintf("Application %q %s", s.Application, wrong)
}

// place names the topic or partition of a subject.
func place(s condition.Subject) string {
	if s.Partition == "" {
		return quote.Name(s.Topic)
	}
	return quote.Name(s.Topic) + "-" + s.Partition
}

// sentences joins the texts that are not empty.
func sentences(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), " ")
}

// The formats of a time in a text.
const (
	timeOfDay   = "15:04 MST"
	dateAndTime = "2006-01-02 " + timeOfDay
)

// near is the time from which a title has a deadline.
const near = time.Hour

// diagnose returns the command for the report on a subject.
func (w *writer) diagnose(s condition.Subject) string {
	switch {
	case s.Group != "":
		return w.commands().Diagnose(advice.Flag{Name: "--group", Value: s.Group})
	case s.Topic != "":
		return w.commands().Diagnose(advice.Flag{Name: "--topic", Value: s.Topic})
	case s.Application != "":
		return w.commands().Diagnose(advice.Flag{Name: "--application", Value: s.Application})
	}
	return w.commands().Diagnose()
}
