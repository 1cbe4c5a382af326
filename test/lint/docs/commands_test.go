package docs

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A command is a command line in the documentation, as a reader would paste it.
type command struct {
	page  string // path relative to the repository root
	line  int
	text  string // one line, without a prompt
	block int    // first line of its code block; 0 if inline
}

func (c command) String() string { return fmt.Sprintf("%s:%d: %s", c.page, c.line, c.text) }

// assignment matches a variable assignment in a command line.
var assignment = regexp.MustCompile(`^[A-Z_]+=\S+$`)

// program returns the program that text runs, if text is a command line.
func program(text string) string {
	for _, word := range strings.Fields(text) {
		if !assignment.MatchString(word) {
			if strings.HasSuffix(word, "/"+path.Base(word)) && strings.HasPrefix(word, "deploy/") {
				return word // one of the project's scripts
			}
			return path.Base(word)
		}
	}
	return ""
}

// complete reports whether a command is runnable, as opposed to a mention of a
// tool or subcommand.
func (c command) complete() bool {
	switch name := program(c.text); {
	case strings.HasPrefix(name, "kafka-"):
		return strings.Contains(c.text, " --bootstrap-server ") || strings.Contains(c.text, " --files ")
	case name == "helm" || name == "kubectl":
		return c.block > 0
	}
	return c.block > 0 || strings.Contains(c.text, " --")
}

// runBy maps each program to the test or ledger that runs its documented
// commands.
var runBy = map[string]string{
	"lso-exporter":           "this package, on the simulator",
	"mkdir":                  "this package, on the simulator",
	"curl":                   "this package, on the simulator",
	"go":                     "the tests themselves; this package holds what it names to what there is",
	"make":                   "as go",
	"deploy/publish":         "deploy/image/assemble and test/kubernetes",
	"deploy/image/build":     "test/deploy/image",
	"deploy/release/build":   "the release workflow",
	"deploy/release/version": "test/deploy",
	"docker":                 containersLedger,
	"podman":                 containersLedger,
	"helm":                   kubernetesLedger,
	"kubectl":                kubernetesLedger,
	"promtool":               "alerting and metrics, which run it where it is installed",

	// test/e2e/alerts tests alert delivery, with different addresses.
	"prometheus":              "test/e2e/alerts",
	"prometheus-alertmanager": "test/e2e/alerts",

	"kafka-acls.sh":                kafkaLedger,
	"kafka-broker-api-versions.sh": kafkaLedger,
	"kafka-configs.sh":             kafkaLedger,
	"kafka-console-consumer.sh":    kafkaLedger,
	"kafka-consumer-groups.sh":     kafkaLedger,
	"kafka-dump-log.sh":            kafkaLedger,
	"kafka-features.sh":            kafkaLedger,
	"kafka-leader-election.sh":     kafkaLedger,
	"kafka-share-groups.sh":        kafkaLedger,
	"kafka-topics.sh":              kafkaLedger,
	"kafka-transactions.sh":        kafkaLedger,
}

// Ledgers list the commands that run elsewhere. Each file's header names the
// test.
const (
	kafkaLedger      = "test/lint/docs/kafka-tools.txt"
	kubernetesLedger = "test/deploy/chart/apiserver/commands.txt"
	containersLedger = "test/deploy/image/commands.txt"
)

// likeCommand matches the start of a command line for any program.
var likeCommand = regexp.MustCompile(`^(\$ |(sudo |[A-Z_]+=\S+ )?[a-z][a-z0-9./-]* ([a-z-]+ )*-)`)

// commands returns all command lines in the user documentation, from code
// blocks and inline code.
func commands(t *testing.T) []command {
	t.Helper()
	var all []command
	found := pages(t)
	for _, page := range slices.Sorted(maps.Keys(found)) {
		all = append(all, commandsOf(t, page, found[page])...)
	}
	if len(all) < 80 {
		t.Fatalf("only %d commands found", len(all))
	}
	return all
}

var (
	fence = regexp.MustCompile("^\\s*```(\\S*)\\s*$")
	span  = regexp.MustCompile("`([^`]+)`")
	gap   = regexp.MustCompile(`\s{3,}.*`) // separates a command from its explanation
)

// farIn is the indentation of a line that continues such an explanation.
const farIn = "          "

func commandsOf(t *testing.T, page, content string) (all []command) {
	t.Helper()
	inside, language := false, ""
	block, begun, text := 0, 0, ""
	for i, line := range strings.Split(content, "\n") {
		if m := fence.FindStringSubmatch(line); m != nil {
			inside, language, block = !inside, m[1], i+1
			continue
		}
		if !inside {
			for _, m := range span.FindAllStringSubmatch(line, -1) {
				if _, known := runBy[program(m[1])]; known && strings.Contains(m[1], " ") {
					all = append(all, command{page, i + 1, m[1], 0})
				}
			}
			continue
		}
		if language != "" && language != "sh" || text == "" && strings.HasPrefix(line, farIn) {
			continue
		}
		if text == "" {
			begun = i + 1
		}
		text += strings.TrimSpace(line)
		if rest, goesOn := strings.CutSuffix(text, `\`); goesOn {
			text = rest
			continue
		}
		line, text = text, ""
		prompted, prompt := strings.CutPrefix(line, "$ ")
		prompted = strings.TrimSuffix(gap.ReplaceAllString(prompted, ""), " &")
		_, known := runBy[program(prompted)]
		switch {
		case known && strings.Contains(prompted, " ") || strings.HasPrefix(program(prompted), "deploy/"):
			all = append(all, command{page, begun, prompted, block})
		case prompt || likeCommand.MatchString(line):
			t.Errorf("%s:%d: nobody runs %s", page, begun, line)
		}
	}
	return all
}

// Every documented command is run by some test.
func TestEveryCommandIsRun(t *testing.T) {
	ran := make(map[string][]string) // by ledger
	for _, ledger := range []string{kafkaLedger, kubernetesLedger, containersLedger} {
		ran[ledger] = readLedger(t, ledger)
	}
	used := make(map[string]bool)
	for _, c := range commands(t) {
		ledger := runBy[program(c.text)]
		if _, last, piped := strings.Cut(c.text, " | "); piped && ran[runBy[program(last)]] != nil {
			ledger = runBy[program(last)]
		}
		lines, isLedger := ran[ledger]
		// An API server without nodes cannot forward a port. test/e2e/secured uses TCP relays instead.
		if !isLedger || strings.HasPrefix(c.text, "kubectl port-forward ") {
			continue
		}
		if c.complete() {
			used[c.text] = true
			if !slices.Contains(lines, c.text) {
				t.Errorf("%s\n\tis not in %s: run it as the head of that file says, and add it", c, ledger)
			}
			continue
		}
		if !named(lines, c.text) {
			t.Errorf("%s\n\tnames what no command of its tool in %s has", c, ledger)
		}
	}
	for ledger, lines := range ran {
		for _, line := range lines {
			if !used[line] && !strings.HasPrefix(line, "+ ") {
				t.Errorf("%s has a command that no page has: %s", ledger, line)
			}
		}
	}
}

// named reports whether every word of text appears in the ledger's commands for
// the same tool.
func named(lines []string, text string) bool {
	var words []string
	for _, line := range lines {
		line = strings.TrimPrefix(line, "+ ")
		if program(line) == program(text) {
			words = append(words, strings.Fields(line)...)
		}
	}
	for _, word := range strings.Fields(text) {
		if !slices.Contains(words, word) {
			return false
		}
	}
	return true
}

// readLedger returns a ledger's commands, one per line. A leading + marks a
// complete form of a command that the documentation shows only in part. A
// leading # marks a comment.
func readLedger(t *testing.T, file string) (lines []string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines
}

// The arguments of documented go and make commands exist.
func TestGoAndMake(t *testing.T) {
	makefile, err := os.ReadFile(filepath.Join(root, "Makefile"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range commands(t) {
		switch program(c.text) {
		case "make":
			_, arguments, _ := strings.Cut(c.text, "make ")
			target, _, _ := strings.Cut(arguments, " ")
			if !strings.Contains(string(makefile), "\n"+target+": ## ") {
				t.Errorf("%s: there is no such target", c)
			}
		case "go":
			for _, problem := range wrongWithGo(t, c.text) {
				t.Errorf("%s: %s", c, problem)
			}
		}
	}
}

// goFlags lists the go command's own flags that the documentation uses, and
// whether each takes a value. The package under test must declare any other
// flag.
var goFlags = map[string]bool{
	"-o": true, "-run": true, "-bench": true, "-benchtime": true, "-fuzz": true, "-fuzztime": true,
	"-count": true, "-timeout": true, "-p": true, "-v": false, "-race": false, "-short": false, "-benchmem": false,
}

// wrongWithGo checks that a go command's packages, flags and test patterns
// exist.
func wrongWithGo(t *testing.T, text string) (problems []string) {
	t.Helper()
	_, text, _ = strings.Cut(text, "go ")
	words := strings.Fields(text)
	if words[0] == "get" {
		if words[1] != module {
			return []string{"the module is " + module}
		}
		return nil
	}
	if !slices.Contains([]string{"build", "install", "run", "test"}, words[0]) {
		return []string{"nobody knows go " + words[0]}
	}
	source := ""
	for i := 1; i < len(words); i++ {
		word := words[i]
		takes, known := goFlags[word]
		switch {
		case strings.HasPrefix(word, "./"):
			source = sourceOf(t, word)
			if source == "" {
				problems = append(problems, "there is no package "+word)
			}
		case strings.HasPrefix(word, "-") && !known && !strings.Contains(source, `("`+word[1:]+`"`):
			problems = append(problems, "nobody knows "+word)
		case takes && i+1 < len(words):
			i++
			value := strings.Trim(words[i], "'")
			if slices.Contains([]string{"-run", "-bench", "-fuzz"}, word) && value != "^$" && !declares(source, value) {
				problems = append(problems, word+" "+value+" finds nothing")
			}
		}
	}
	return problems
}

const module = "github.com/lso-exporter/lso-exporter"

// sourceOf returns the source of a package, including tests, or of all packages
// below a directory.
func sourceOf(t *testing.T, name string) string {
	t.Helper()
	folder, all := strings.CutSuffix(name, "/...")
	pattern := filepath.Join(root, folder, "*.go")
	if all {
		pattern = filepath.Join(root, folder, "*", "*.go")
	}
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		text.Write(content)
	}
	return text.String()
}

var function = regexp.MustCompile(`(?m)^func ((?:Test|Benchmark|Fuzz)\w+)\(`)

// declares reports whether each alternative of a pattern matches a test,
// benchmark or fuzz test. The part after a slash names subtests.
func declares(source, expression string) bool {
	expression, _, _ = strings.Cut(expression, "/")
	for alternative := range strings.SplitSeq(expression, "|") {
		matches, err := regexp.Compile(alternative)
		if err != nil || !slices.ContainsFunc(function.FindAllStringSubmatch(source, -1), func(m []string) bool { return matches.MatchString(m[1]) }) {
			return false
		}
	}
	return true
}

var flag = regexp.MustCompile(`--[a-z][a-z.-]*`)

// The documented flags of the Prometheus programs exist. The test checks only
// installed programs.
func TestFlagsOfPrometheus(t *testing.T) {
	for _, c := range commands(t) {
		name := program(c.text)
		if !strings.HasPrefix(name, "prometheus") || !c.complete() {
			continue
		}
		help, err := exec.Command(name, "--help").CombinedOutput()
		if errors.Is(err, exec.ErrNotFound) {
			t.Logf("not run: %v", err)
			continue
		}
		for _, word := range flag.FindAllString(c.text, -1) {
			if !strings.Contains(string(help), word+"=") {
				t.Errorf("%s: there is no %s", c, word)
			}
		}
	}
}
