//go:build unix

package docs

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	binary "github.com/lso-exporter/lso-exporter/test/program"
)

// patience is the timeout for a command.
const patience = 60 * time.Second

// A workstation is the environment of a reader who follows the documentation: the
// program, a configuration, a cluster and an exporter that monitors it.
type workstation struct {
	directory string // has the program and its configuration
	cluster   string // bootstrap addresses
	control   string // control API URL of a second cluster
	exporter  string // host:port of the exporter
}

// Documented commands that need only the program exit with the documented
// status. Each runs in a shell, with the example values replaced by the workstation's.
func TestCommandsOfTheProgram(t *testing.T) {
	d := newWorkstation(t)
	blocks := make(map[string][]string) // a block's commands run in order, in one directory
	for _, c := range commands(t) {
		if text, ours := ofTheProgram(c); ours {
			block := fmt.Sprintf("%s:%d", strings.ReplaceAll(c.page, "/", "."), c.line)
			if c.block > 0 {
				block = fmt.Sprintf("%s:%d", strings.ReplaceAll(c.page, "/", "."), c.block)
			}
			blocks[block] = append(blocks[block], d.translate(text))
		}
	}
	// Most commands wait for a second sweep, so more can run at once than t.Parallel allows.
	const atOnce = 8
	slots := make(chan struct{}, atOnce)
	var running sync.WaitGroup
	for _, block := range matrix.Sample(slices.Sorted(maps.Keys(blocks)), 5) {
		slots <- struct{}{}
		running.Go(func() {
			t.Run(block, func(t *testing.T) {
				folder := d.folder(t)
				for _, text := range blocks[block] {
					d.check(t, folder, text)
				}
			})
			<-slots
		})
	}
	running.Wait()
}

// ofTheProgram returns the part of a command that runs the program or processes
// its output.
func ofTheProgram(c command) (text string, ours bool) {
	switch program(c.text) {
	case "mkdir", "curl":
		return c.text, c.block > 0 || strings.Contains(c.text, "http://")
	case "go":
		return c.text, strings.HasPrefix(c.text, "go run ./cmd/")
	case "docker":
		_, arguments, found := strings.Cut(c.text, " lso-exporter ") // after the image name
		return "lso-exporter " + arguments, found && !strings.Contains(c.text, "docker build")
	case "kubectl":
		_, arguments, found := strings.Cut(c.text, " -- lso-exporter ")
		return "lso-exporter " + arguments + " --config.file=lso-exporter.yml", found // a pod's environment names the file
	case "lso-exporter":
		text, _, _ = strings.Cut(c.text, " | ") // piped to a program that another test checks
		switch m := bareFlag.FindStringSubmatch(text); {
		case m != nil && c.block == 0:
			text = m[1] + " --help-long | grep -q -e " + m[2]
		case !c.complete():
			text += " --help"
		}
		return text, true
	}
	return "", false
}

// bareFlag matches a command that names a flag and no value.
var bareFlag = regexp.MustCompile(`^(.*) (--[a-z.-]+)$`)

// someText matches the name of a scenario's file.
var someText = regexp.MustCompile(`\b[\w-]+\.txt\b`)

// someTimeout matches that flag of wait.
var someTimeout = regexp.MustCompile(` --timeout[ =]\S+`)

func waitsForGroup(text string) bool {
	return strings.Contains(text, "lso-exporter wait") && !judgesNothing.MatchString(text)
}

// translate replaces the documentation's example values with the workstation's.
func (d workstation) translate(text string) string {
	if strings.Contains(text, " scenario ") {
		text = someText.ReplaceAllString(text, "scenario.txt")
	}
	if waitsForGroup(text) {
		text = someTimeout.ReplaceAllString(text, "") + " --timeout=1s"
	}
	if strings.Contains(text, "--config.file") && strings.Contains(text, " --application") { // the reader's file has the entry
		text += " --applications='[{name: billing, groups: billing}]'"
	}
	return strings.NewReplacer(
		"go run ./cmd/lso-exporter demo", "lso-exporter demo --web.listen-address=127.0.0.1:0",
		"demo --scenario docs/guides/hanging-commit.txt", "demo --web.listen-address=127.0.0.1:0 --scenario scenario.txt",
		"curl ", "curl --silent --show-error --fail ",
		"kafka-1:9092,kafka-2:9092", d.cluster,
		"kafka-1:9092", d.cluster,
		"localhost:10308", d.exporter,
		"INSTANCE", d.exporter,
		"http://127.0.0.1:9090", d.control,
		"127.0.0.1:9090", "127.0.0.1:0",
		"/etc/lso-exporter/config/", "",
		"/etc/lso-exporter/", "",
		" client.properties", " "+os.DevNull,
		"=FILE", "=lso-exporter.yml",
		"FILE…", "scenario.txt",
		"ADDRESSES", d.cluster,
		"/var/lib/grafana", "grafana",
		"TOPIC", "orders",
		"lso-drill", "orders",
	).Replace(text)
}

// folder returns a new directory with the program and its configuration.
func (d workstation) folder(t *testing.T) string {
	t.Helper()
	folder := t.TempDir()
	for _, file := range []string{"lso-exporter", "lso-exporter.yml", "scenario.txt"} {
		if err := os.Symlink(filepath.Join(d.directory, file), filepath.Join(folder, file)); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

var ipAddress = regexp.MustCompile(`\b\d+\.\d+\.\d+\.\d+:\d+`)

// judgesNothing matches the flags with which a command does not read the cluster.
var judgesNothing = regexp.MustCompile(` --(help|runbook)\b`)

// check runs a command and verifies its exit status.
func (d workstation) check(t *testing.T, folder, text string) {
	t.Helper()
	for _, tool := range []string{"curl", "jq"} {
		if _, err := exec.LookPath(tool); err != nil && strings.Contains(text, tool+" -") {
			t.Skipf("not run: %v", err)
		}
	}
	for _, address := range ipAddress.FindAllString(text, -1) {
		if !strings.HasPrefix(address, "127.") {
			t.Fatalf("%s\nwould send traffic to %s; use localhost:10308 or kafka-1:9092 in examples", text, address)
		}
	}
	status, output := run(t, folder, text)
	want := 0
	if strings.Contains(text, "lso-exporter diagnose") && !judgesNothing.MatchString(text) {
		want = 1 // the workstation's cluster has a blocked partition, and --setup finds no declared group
	}
	if waitsForGroup(text) {
		want = 1 // the workstation's group is blocked
	}
	if strings.Contains(text, "--execute") && (strings.Contains(text, "lso-exporter restore") || strings.Contains(text, "--partition")) {
		want = 1 // the transaction is live, so repair and restore must refuse
	}
	if strings.Contains(text, " --range ") {
		want = 1 // the workstation's log lacks the example's offsets
	}
	if status != want {
		t.Errorf("%s\nended with status %d, want %d:\n%s", text, status, want, output)
	}
}

// run runs a command in a shell and returns its exit status and output. It
// stops a server as soon as it reports that it is ready.
func run(t *testing.T, folder, text string) (status int, output string) {
	t.Helper()
	p := start(t, folder, text)
	hangs := time.AfterFunc(patience, func() { p.signal(syscall.SIGKILL) })
	defer hangs.Stop()
	if _, serves := <-p.serves; serves {
		p.interrupt()
	}
	return p.end(t)
}

// A process is a running command line.
type process struct {
	shell  *exec.Cmd
	serves chan string     // output up to the ready message; closed on exit
	output strings.Builder // complete after exit
}

// serving matches the ready message of the exporter, the demo and the simulated
// cluster.
var serving = regexp.MustCompile(`Listening on address=|^status +http|^control API on`)

// start runs a command in a shell, in a directory with the program.
func start(t *testing.T, folder, text string) *process {
	t.Helper()
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	// The shell survives an interrupt, so that it can report the command's
	// status.
	p := &process{shell: exec.Command("sh", "-c", "trap : INT\n"+text), serves: make(chan string, 1)}
	p.shell.Dir = folder
	p.shell.Env = []string{"PATH=" + folder + ":" + os.Getenv("PATH"), "LSO_EXPORTER_WEB_LISTEN_ADDRESS=127.0.0.1:0"}
	p.shell.Stdout, p.shell.Stderr = writer, writer
	p.shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	err = p.shell.Start()
	writer.Close()
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(p.serves)
		defer reader.Close()
		said := false
		for lines := bufio.NewScanner(reader); lines.Scan(); {
			p.output.WriteString(lines.Text() + "\n")
			if !said && serving.MatchString(lines.Text()) {
				said = true
				p.serves <- p.output.String()
			}
		}
	}()
	return p
}

// interrupt sends SIGINT, like Ctrl-C.
func (p *process) interrupt() { p.signal(syscall.SIGINT) }

func (p *process) signal(s syscall.Signal) { _ = syscall.Kill(-p.shell.Process.Pid, s) } // it may have ended

// end waits for the process to exit and returns its status and output.
func (p *process) end(t *testing.T) (status int, output string) {
	t.Helper()
	for range p.serves {
	}
	var exit *exec.ExitError
	if err := p.shell.Wait(); err != nil && !errors.As(err, &exit) {
		t.Error(err)
	}
	return p.shell.ProcessState.ExitCode(), p.output.String()
}

// serve starts a server for the duration of the test and returns the submatches
// of its startup output.
func (d workstation) serve(t *testing.T, text string, expression *regexp.Regexp) []string {
	t.Helper()
	p := start(t, d.folder(t), text)
	t.Cleanup(func() {
		p.interrupt()
		p.end(t)
	})
	found := expression.FindStringSubmatch(<-p.serves)
	if found == nil {
		t.Fatalf("%s does not print %s", text, expression)
	}
	return found
}

// newWorkstation puts the binary on the PATH, as the README does, and starts an exporter and a
// cluster in which a transaction blocks a partition and a group.
func newWorkstation(t *testing.T) workstation {
	t.Helper()
	d := workstation{directory: t.TempDir()}
	const said = "go install ./cmd/lso-exporter"
	if !slices.ContainsFunc(commands(t), func(c command) bool { return c.page == "README.md" && c.text == said }) {
		t.Fatalf("the README does not say %s", said)
	}
	if err := os.Symlink(binary.Path(t), filepath.Join(d.directory, "lso-exporter")); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(d.directory, "lso-exporter.yml")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	scenario, err := os.ReadFile(filepath.Join(root, "test/litmus/02-commit.txt"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(d.directory, "scenario.txt"), scenario, 0o600); err != nil {
		t.Fatal(err)
	}
	const sim = "lso-exporter sim --brokers 3 --control.listen-address 127.0.0.1:0"
	says := regexp.MustCompile(`(?ms)^(127\.0\.0\.1:\d+,\S+)$.*^control API on (\S+)$`)
	cluster := d.serve(t, sim, says)
	d.cluster = cluster[1]
	d.control = d.serve(t, sim, says)[2]
	if err := os.WriteFile(file, []byte("kafka: {brokers: ["+d.cluster+"]}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	d.hold(t, cluster[2])
	d.exporter = d.serve(t, "lso-exporter --sweep.interval=2s --transactions.look-up-after=1s --kafka.brokers="+d.cluster, regexp.MustCompile(`address=(\S+)`))[1]
	for folder, deadline := d.folder(t), time.Now().Add(patience); ; time.Sleep(200 * time.Millisecond) {
		if status, output := run(t, folder, "lso-exporter diagnose --group=billing --exporter="+d.exporter); status == 1 {
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("the exporter does not report the blocked group:\n%s", output)
		}
	}
	return d
}

// hold makes the transaction billing-7 block the group billing in orders-3 for
// five minutes of broker time.
func (d workstation) hold(t *testing.T, control string) {
	t.Helper()
	response, err := http.Post(control+"/faults", "application/json", strings.NewReader(`{"fault": "skew_clock", "by": "-5m"}`))
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	begin(t, strings.Split(d.cluster, ","))
}

// begin creates the topic orders if necessary, leaves a transaction open in
// partition 3, and positions the group billing at it. It returns the
// transaction's first offset.
func begin(t *testing.T, seeds []string) int64 {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.TransactionalID("billing-7"),
		kgo.TransactionTimeout(15*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	admin := kadm.NewClient(client)
	if _, err := admin.CreateTopic(ctx, 4, 3, nil, "orders"); err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		t.Fatal(err)
	}
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	record := &kgo.Record{Topic: "orders", Partition: 3, Value: []byte("an order")}
	if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
		t.Fatal(err)
	}
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 3, record.Offset, -1)
	if err := admin.CommitAllOffsets(ctx, "billing", offsets); err != nil {
		t.Fatal(err)
	}
	return record.Offset
}
