package foreign

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// update rewrites the golden files with the output on a real Kafka.
var update = flag.Bool("update", false, "rewrite golden/ with what a real Kafka prints")

// patience is the timeout for a program. A program takes tens of seconds, mostly waiting for
// timeouts and rebalances.
const patience = 6 * time.Minute

// program describes a client program in programs/.
type program struct {
	name string
	// variable is the environment variable that locates the client. check fails if the client is
	// missing.
	variable, client string
	check            func(place string) error
	// command returns the command line for that location and the bootstrap addresses.
	command func(place, bootstrap string) *exec.Cmd
	topics  assigned
}

// programs lists all client programs.
func programs() []program {
	python := func(name, module string) program {
		return program{
			name: name, variable: "LSO_PYTHON", client: "a Python that has " + module,
			check: func(place string) error { return exec.Command(place, "-c", "import "+module).Run() },
			command: func(place, bootstrap string) *exec.Cmd {
				cmd := exec.Command(place, name+".py", bootstrap)
				cmd.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1")
				return cmd
			},
		}
	}
	return []program{
		python("librdkafka_transactions", "confluent_kafka"),
		python("librdkafka_consumers", "confluent_kafka"),
		python("librdkafka_admin", "confluent_kafka"),
		python("aio", "aiokafka"),
		{
			name: "kafkajs", variable: "LSO_NODE", client: "a folder whose node_modules has kafkajs",
			check: func(place string) error {
				_, node := exec.LookPath("node")
				_, module := os.Stat(filepath.Join(place, "node_modules", "kafkajs"))
				return errors.Join(node, module)
			},
			command: func(place, bootstrap string) *exec.Cmd {
				cmd := exec.Command("node", "kafkajs.js", bootstrap)
				cmd.Env = append(os.Environ(), "NODE_PATH="+filepath.Join(place, "node_modules"))
				return cmd
			},
		},
		{
			name: "kcat", variable: "LSO_KCAT", client: "kcat 1.7.1",
			check: func(place string) error {
				out, err := exec.Command(place, "-V").Output()
				if err == nil && !strings.Contains(string(out), kcatVersion) {
					err = fmt.Errorf("it is another version:\n%s", out)
				}
				return err
			},
			command: func(place, bootstrap string) *exec.Cmd { return exec.Command("sh", "kcat.sh", place, bootstrap) },
			topics:  assigned{"kcat-orders": {{1, 2, 3}, {2, 3, 1}}, "kcat-target": {{3}}},
		},
	}
}

// kcatVersion must appear in kcat's version output, because other versions print different
// messages.
const kcatVersion = "Version 1.7.1 "

// place returns the client's location from the environment, or the reason why the program cannot
// run.
func (p program) place() (string, error) {
	place := os.Getenv(p.variable)
	if place == "" {
		return "", fmt.Errorf("not run: set %s to the location of %s", p.variable, p.client)
	}
	if err := p.check(place); err != nil {
		return "", fmt.Errorf("not run: %s=%s is not %s: %w", p.variable, place, p.client, err)
	}
	return place, nil
}

// Each program's output on the simulator matches its golden file.
func TestOnSimulator(t *testing.T) {
	runAll(t, func() []string { return startSimulator(t) }, compare)
}

// Each program's output on a real Kafka matches its golden file.
func TestOnKafka(t *testing.T) {
	judge := compare
	if *update {
		t.Setenv("LSO_LONG", "1")
		judge = write
	}
	runAll(t, clusterOf(startKafka(t)), judge)
}

// clusterOf shares one cluster between all programs. Each program uses its own names.
func clusterOf(bootstrap []string) func() []string { return func() []string { return bootstrap } }

// runAll runs each program on its cluster and checks the output. The programs run concurrently,
// because they mostly wait.
func runAll(t *testing.T, cluster func() []string, judge func(*testing.T, program, []string)) {
	type outcome struct {
		printed      []string
		err, missing error
	}
	outcomes := map[string]chan outcome{}
	for _, p := range programs() {
		ended := make(chan outcome, 1)
		outcomes[p.name] = ended
		place, err := p.place()
		if err != nil {
			ended <- outcome{missing: err}
			continue
		}
		bootstrap := cluster()
		watching := newExporter(t, bootstrap)
		go func() {
			printed, err := p.run(place, bootstrap, watching)
			ended <- outcome{printed: printed, err: err}
		}()
	}
	for _, p := range programs() {
		t.Run(p.name, func(t *testing.T) {
			o := <-outcomes[p.name]
			if o.missing != nil {
				t.Skip(o.missing)
			}
			if o.err != nil {
				t.Errorf("%s: %v", p.name, o.err)
			}
			judge(t, p, o.printed)
		})
	}
}

// write regenerates the golden file of a program.
func write(t *testing.T, p program, printed []string) {
	t.Helper()
	if t.Failed() {
		return // the output of a failed program must not become a golden file
	}
	if err := os.WriteFile(p.golden(), []byte(strings.Join(printed, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

func (p program) golden() string { return filepath.Join("golden", p.name+".txt") }

// compare fails the test if a program's output differs from its golden file.
func compare(t *testing.T, p program, printed []string) {
	t.Helper()
	b, err := os.ReadFile(p.golden())
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Split(strings.TrimSuffix(string(b), "\n"), "\n")
	const most = 20
	different := 0
	for n := range max(len(want), len(printed)) {
		w, got := lineOf(want, n), lineOf(printed, n)
		if w == got {
			continue
		}
		different++
		if different > most {
			t.Fatalf("and more lines that differ")
		}
		t.Errorf("%s:%d\n  a real Kafka printed %q\n  instead of which      %q", p.golden(), n+1, w, got)
	}
}

func lineOf(lines []string, n int) string {
	if n >= 0 && n < len(lines) {
		return lines[n]
	}
	return "(nothing)"
}

// run runs a program and returns its output. It returns an error if the program fails, or if the
// exporter reports a different lag.
func (p program) run(place string, bootstrap []string, watching *exporter) (printed []string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if err := p.topics.create(ctx, bootstrap); err != nil {
		return nil, err
	}
	cmd := p.command(place, strings.Join(bootstrap, ","))
	cmd.Dir = "programs"
	var said strings.Builder
	cmd.Stderr = &said
	output, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	responses, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })
	defer stop()
	printed, err = follow(ctx, output, responses, watching, newWords(bootstrap))
	if ended := cmd.Wait(); ended != nil {
		err = errors.Join(err, fmt.Errorf("%w after %q: %s", ended, lineOf(printed, len(printed)-1), said.String()))
	}
	return printed, errors.Join(err, ctx.Err())
}

// belief matches the line in which a program prints a group's lag. The program then waits for
// input.
var belief = regexp.MustCompile(`^client: (group (\S+), (\S+)-(\d+): committed .*)$`)

// follow reads a program's output, and resumes the program after each lag line. It returns an
// error if the exporter's values differ.
func follow(ctx context.Context, printed io.Reader, responses io.Writer, watching *exporter, w words) (lines []string, err error) {
	for scanner := bufio.NewScanner(printed); scanner.Scan(); {
		line := scanner.Text()
		if clientLog.MatchString(line) {
			continue
		}
		lines = append(lines, w.replace(line))
		m := belief.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		partition, _ := strconv.Atoi(m[4]) // all digits
		if shown := watching.figures(ctx, m[2], m[3], int32(partition)); shown != m[1] {
			err = errors.Join(err, fmt.Errorf("the client says %q, the exporter %q", m[1], shown))
		}
		if _, writing := io.WriteString(responses, "\n"); writing != nil {
			return lines, writing
		}
	}
	return lines, err
}

// clientLog is a line of librdkafka's own log.
var clientLog = regexp.MustCompile(`^%\d\|`)

// words replaces the values that differ in each run.
type words []struct {
	what *regexp.Regexp
	word string
}

func newWords(bootstrap []string) words {
	var all words
	add := func(what, word string) {
		all = append(all, struct {
			what *regexp.Regexp
			word string
		}{regexp.MustCompile(what), word})
	}
	for _, address := range bootstrap {
		add(regexp.QuoteMeta(address)+`(/\d+)?`, "BROKER")
	}
	add(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`, "UUID")
	add(`\b1[5-9]\d{11}\b`, "TIME")
	add(`TxnCoordinator/\d`, "TxnCoordinator/ID")
	add(`\(broker \d PID\{Id:\d+`, "(broker ID PID{Id:ID")
	add(`after \d+ms`, "after TIME")
	// The responding broker and the reported controller are random.
	add(`from broker \d`, "from broker ID")
	add(`"originating_broker":\{"id":\d`, `"originating_broker":{"id":ID`)
	add(`"controllerid":\d`, `"controllerid":ID`)
	add(` \(controller\)$`, "")
	return all
}

func (w words) replace(line string) string {
	for _, r := range w {
		line = r.what.ReplaceAllString(line, r.word)
	}
	return line
}
