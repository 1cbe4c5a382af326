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
	for word := range strings.FieldsSeq(text) {
		if !assignment.MatchString(word) {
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

// checkedProgram matches the programs whose documented commands a test runs or checks.
var checkedProgram = regexp.MustCompile(`^(lso-exporter|mkdir|curl|go|make|docker|helm|kubectl|prometheus(-alertmanager)?|kafka-[a-z-]+\.sh)$`)

// isCommand reports whether text is such a program with arguments.
func isCommand(text string) bool {
	return checkedProgram.MatchString(program(text)) && strings.Contains(text, " ")
}

// commands returns all command lines in the user documentation, from code
// blocks and inline code.
func commands(t *testing.T) []command {
	t.Helper()
	var all []command
	found := pages(t)
	for _, page := range slices.Sorted(maps.Keys(found)) {
		all = append(all, commandsOf(page, found[page])...)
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

func commandsOf(page, content string) (all []command) {
	inside, language := false, ""
	block, begun, text := 0, 0, ""
	for i, line := range strings.Split(content, "\n") {
		if m := fence.FindStringSubmatch(line); m != nil {
			inside, language, block = !inside, m[1], i+1
			continue
		}
		if !inside {
			for _, m := range span.FindAllStringSubmatch(line, -1) {
				if isCommand(m[1]) {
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
		text = strings.TrimPrefix(text, "$ ")
		text = strings.TrimSuffix(gap.ReplaceAllString(text, ""), " &")
		if isCommand(text) {
			all = append(all, command{page, begun, text, block})
		}
		text = ""
	}
	return all
}

// "make chart" runs a script of documented commands. If a page changes one, the script must follow.
func TestKubernetesScriptMatchesThePages(t *testing.T) {
	const script = "test/deploy/chart/apiserver/commands.txt"
	content, err := os.ReadFile(filepath.Join(root, script))
	if err != nil {
		t.Fatal(err)
	}
	documented := commands(t)
	for line := range strings.Lines(string(content)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == '+' { // a plus marks a step that no page shows in full
			continue
		}
		if !slices.ContainsFunc(documented, func(c command) bool { return c.text == line }) {
			t.Errorf("%s has a command that no page has: %s", script, line)
		}
	}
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

// goFlags lists common flags of the go command and of package golden, and whether each takes a
// value. The package under test must declare any other flag.
var goFlags = map[string]bool{
	"-o": true, "-run": true, "-bench": true, "-benchtime": true, "-fuzz": true, "-fuzztime": true,
	"-count": true, "-timeout": true, "-p": true, "-cpu": true, "-skip": true, "-v": false, "-update": false, "-race": false, "-short": false, "-benchmem": false,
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
	if !slices.Contains([]string{"build", "install", "run", "test", "vet"}, words[0]) {
		return []string{"unknown command: go " + words[0]}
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
			problems = append(problems, "unknown flag "+word)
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
