package oldbrokers

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// heldBack is the exit status of a report with a blocked partition.
const heldBack = 1

// advice is what the operator reads about an incident.
type advice struct {
	// page is nil for a one-off diagnose.
	page   *diagnose.Alert
	report result
	// commands are those of the page and the report, in their order.
	commands []string
}

// A source is a way in which the operator learns of an incident.
type source func(*incident) advice

// fromDiagnose runs a diagnose that reads Kafka itself. It repeats it while a live transaction is
// too young for a finding.
func (i *incident) fromDiagnose() advice {
	var report result
	kit.Until(i.t, patience, slowPollInterval, "a finding on "+i.topic, func() bool {
		report = i.shell(fmt.Sprintf("lso-exporter diagnose %s --topic=%s", i.connection, i.topic))
		return report.status == heldBack
	})
	return advice{report: report, commands: commandsIn(report.stdout)}
}

// fromPage waits for a page, and reads the exporter's report.
func (i *incident) fromPage() advice {
	a := advice{page: i.awaitPage()}
	if strings.HasPrefix(a.page.Command, "lso-exporter diagnose ") {
		a.report = i.run(heldBack, a.page.Command)
	} else {
		a.commands = []string{a.page.Command}
		a.report = i.run(heldBack, fmt.Sprintf("lso-exporter diagnose --exporter=%s --topic=%s", i.exporter.Address, i.topic))
	}
	a.commands = slices.Compact(append(a.commands, commandsIn(a.report.stdout)...))
	return a
}

// awaitPage returns the first critical alert on the topic that is due.
func (i *incident) awaitPage() *diagnose.Alert {
	var page *diagnose.Alert
	kit.Until(i.t, *stalled+patience, slowPollInterval, "a page on "+i.topic, func() bool {
		var alerts struct{ Items []diagnose.Alert }
		must(i.t, json.Unmarshal([]byte(i.exporter.Get("/api/v1/alerts")), &alerts))
		for _, a := range alerts.Items {
			if a.Topic == i.topic && a.Severity == "critical" && a.State == "due" {
				page = &a
			}
		}
		return page != nil
	})
	i.t.Logf("%s: %s\n%s\n%s\nRun: %s", page.Name, page.Summary, page.Detail, page.NextStep, page.Command)
	// The rules copy this label into the notification.
	kit.AwaitText(i.t, patience, pollInterval, "Run: "+page.Command+`"`, func() string { return i.exporter.Get("/metrics") })
	return page
}

// pagedAs requires the name of the page, if there is one.
func (i *incident) pagedAs(a advice, names ...string) {
	i.t.Helper()
	if a.page != nil && !slices.Contains(names, a.page.Name) {
		i.t.Errorf("the page is %s, want one of %q", a.page.Name, names)
	}
}

// aborts reports whether a command ends a transaction with Kafka's tool.
func aborts(command string) bool {
	return strings.Contains(command, " abort ") || strings.Contains(command, " forceTerminateTransaction ")
}

// runHarmless runs every command of the advice that does not abort, and returns the first result.
func (i *incident) runHarmless(a advice) result {
	i.t.Helper()
	var results []result
	for _, command := range a.commands {
		if !aborts(command) {
			results = append(results, i.run(0, command))
		}
	}
	if len(results) == 0 {
		i.t.Fatalf("the advice has no harmless command: %q", a.commands)
	}
	return results[0]
}

// abortCommand returns the advice's only command that aborts, and installs the tools for it.
func (i *incident) abortCommand(a advice) string {
	i.t.Helper()
	found := slices.DeleteFunc(slices.Clone(a.commands), func(command string) bool { return !aborts(command) })
	if len(found) != 1 {
		i.t.Fatalf("want one command that aborts, got %q", found)
	}
	i.installTools(a.report.stdout)
	return found[0]
}

var applyFlags = regexp.MustCompile(`To apply the plan, add (.*)`)

// applying returns a plan's command with the flags that the plan prints.
func (i *incident) applying(plan result) string {
	i.t.Helper()
	flags := applyFlags.FindStringSubmatch(plan.stdout)
	if flags == nil {
		i.t.Fatalf("%s does not say how to apply its plan", plan.line)
	}
	return plan.line + " " + strings.Replace(flags[1], "FILE", "repair.jsonl", 1)
}

// expectSaved requires a backup in the working directory, and the values in every backup there.
func (i *incident) expectSaved(values ...string) {
	i.t.Helper()
	files, err := filepath.Glob(filepath.Join(i.dir, "*.jsonl"))
	must(i.t, err)
	if len(files) == 0 {
		i.t.Fatal("there is no backup")
	}
	for _, name := range files {
		if saved := i.valuesIn(name); !slices.Equal(saved, values) {
			i.t.Errorf("%s has %q, want %q", name, saved, values)
		}
	}
}

func (i *incident) valuesIn(backupFile string) (saved []string) {
	i.t.Helper()
	file, err := backup.Open(backupFile)
	must(i.t, err)
	defer file.Close()
	for _, transaction := range file.Transactions {
		for record, err := range transaction.Records {
			must(i.t, err)
			saved = append(saved, string(record.Value))
		}
	}
	return saved
}

// losesRecords matches the words of a step that waits for the timeout, or aborts.
var losesRecords = regexp.MustCompile(`(?i)transaction\.max\.timeout\.ms|\bwait|\babort`)

// expectRestoreFirst requires that the page and the report say to restore a two-phase sink before
// any step that loses its records.
func (i *incident) expectRestoreFirst(a advice) {
	i.t.Helper()
	_, steps, _ := strings.Cut(a.report.stdout, "What to do:")
	texts := map[string]string{"report": steps}
	if a.page != nil {
		texts["page"] = a.page.NextStep
	}
	for name, text := range texts {
		first := strings.ToLower(losesRecords.Split(unwrap(text), 2)[0])
		if !strings.Contains(first, "two-phase sink") || !strings.Contains(first, "restore") {
			i.t.Errorf("the %s does not say to restore a two-phase sink before it says to wait or abort", name)
		}
	}
}
