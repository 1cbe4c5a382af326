package advice

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Commands writes command lines that run as they are printed.
type Commands struct {
	// Connection holds the quoted flags with which a command connects to Kafka.
	Connection []string
	// Exporter is the running exporter's address, as --exporter and --proof take it, or empty.
	Exporter string
	// Cluster is the cluster's name, or empty. An exporter can monitor several clusters.
	Cluster string
	// ClusterID is Kafka's ID of the cluster, or empty. A command in a pod carries it, because
	// kubectl's current context can lead to a pod of the same name that monitors another cluster.
	ClusterID string
	// Container is where the commands run. It is nil outside Kubernetes.
	Container *Container
}

// Container locates an exporter for kubectl exec.
type Container struct {
	Namespace, Name string
	// Target outlasts the pod, if the pod's workload is known.
	Target string
	// ProofTarget leads to the proof that this exporter keeps. Another replica of Target may lack it.
	ProofTarget string
}

// Line returns the command line of a subcommand.
func (c Commands) Line(subcommand string, flags ...Flag) string {
	var words []string
	if k := c.Container; k != nil {
		words = append(words, "kubectl -n", quote.Shell(k.Namespace), "exec")
		if subcommand != "diagnose" {
			words = append(words, "-i") // for the operator's credentials
		}
		words = append(words, quote.Shell(k.Target), "-c", quote.Shell(k.Name), "--")
	}
	words = append(words, "lso-exporter", subcommand)
	words = append(words, c.Connection...)
	if c.Cluster != "" {
		words = append(words, "--cluster="+quote.Shell(c.Cluster))
	}
	if c.Container != nil && c.ClusterID != "" {
		words = append(words, "--cluster-id="+quote.Shell(c.ClusterID))
	}
	for _, f := range flags {
		if f.Value == "" {
			words = append(words, f.Name)
		} else {
			words = append(words, f.Name+"="+quote.Shell(f.Value))
		}
	}
	return strings.Join(words, " ")
}

// Diagnose returns the command for a report. It asks the exporter, because an alert rests on what
// the exporter has learned. In a pod, diagnose finds the exporter by itself, and reads Kafka if
// kubectl has chosen a replica that watches other partitions.
func (c Commands) Diagnose(selection ...Flag) string {
	needsExporter := slices.ContainsFunc(selection, func(f Flag) bool { return f.Name == "--application" })
	findsExporter := c.Container != nil && len(c.Connection) == 0
	switch {
	case c.Exporter == "" && needsExporter:
		return c.Line("diagnose")
	case c.Exporter == "", findsExporter && !needsExporter:
		return c.Line("diagnose", selection...)
	}
	c.Connection = []string{"--exporter=" + quote.Shell(c.Exporter)}
	return c.Line("diagnose", selection...)
}

// Repair returns a repair command. It takes the exporter's proof, because Kafka may have compacted the
// evidence by the time that the command runs.
func (c Commands) Repair(flags ...Flag) string {
	if c.Exporter != "" {
		flags = append(slices.Clip(flags), Flag{"--proof", c.Exporter})
	}
	return c.Line("repair", flags...)
}

// Save returns the command that saves every open record of a transaction, or fails.
func (c Commands) Save(parts ...Transaction) string {
	return c.SaveSelection(Select(parts...), "", parts[0].backupName("open"))
}

// BeforeAbort returns the commands that precede an abort in one partition. They save its records, and fail
// if the backup proves one of them committed. No other topic can make them fail.
func (c Commands) BeforeAbort(t Transaction) string {
	selection := []Flag{{"--topic", t.Topic}, {"--partition", fmt.Sprint(t.Partition)}}
	if id, known := t.ProducerID.Get(); known {
		selection = append(selection, Flag{"--producer-id", fmt.Sprint(id)})
	}
	file := t.partitionBackupName()
	return Chain(c.SaveSelection(selection, "", file), fmt.Sprintf(hasNoCommittedRecord, file))
}

// hasNoCommittedRecord checks a backup file. Unlike "! grep", it also fails if the file cannot be read.
const hasNoCommittedRecord = `test "$(grep -c '"transaction_outcome":"committed"' %s)" = 0`

// SaveSelection returns the command that saves the selected open records in a file. redirect supplies its standard
// input, or is empty.
func (c Commands) SaveSelection(selection []Flag, redirect, file string) string {
	flags := append(selection, Flag{Name: "--save"})
	if c.Container != nil {
		verify := Commands{Container: c.Container}.Line("restore", Flag{Name: "--verify"}, Flag{"--backup", "-"})
		return IntoNewFile(c.Repair(append(flags, Flag{"--backup", "-"})...)+redirect, verify+" < $t", file)
	}
	return c.Repair(append(flags, Flag{"--backup", file})...) + redirect
}

// HasEndLine is a check for IntoNewFile that detects a truncated backup without a second transfer.
// It suffices if the next command reads the whole backup back.
const HasEndLine = `tail -n 1 $t | grep -q '"records":[0-9]*}'`

// IntoNewFile redirects a backup to a private, temporary file, which check reads as $t. kubectl can
// lose output and still exit with 0. Only a checked backup gets its name, so a failed command can be
// repeated. It never replaces an earlier backup, whose records Kafka may no longer have.
func IntoNewFile(command, check, file string) string {
	steps := []string{"test ! -s $f", "t=$(mktemp $f.partial-XXXXXX)", command + " >| $t", check, "mv -f $t $f"}
	const fail = `{ echo "NOT SAVED: $f already exists, or the new copy is incomplete." >&2; exit 1; }`
	return "(f=" + file + "; " + Chain(steps...) + " || " + fail + ")"
}

// AtProof returns commands that run where the exporter's proof is.
func (c Commands) AtProof() Commands {
	if c.Container != nil {
		c.Container = new(*c.Container)
		c.Container.Target = c.Container.ProofTarget
	}
	return c
}

// Inspect returns the command that lists the records of an ended hang.
func (c Commands) Inspect(e lag.EndedHang) string {
	return c.Line("inspect", Flag{"--topic", e.Topic}, Flag{"--partition", fmt.Sprint(e.Partition)}, Flag{"--producer-id", fmt.Sprint(e.ProducerID)},
		Flag{"--from", fmt.Sprint(e.First)}, Flag{"--to", fmt.Sprint(e.Last)}, Flag{Name: "--records"})
}
