package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Scenario is a parsed scenario. It is immutable except for File.
type Scenario struct {
	// Name is the scenario's name, usually the file name without its extension.
	// It is part of the real names of topics, groups and transactional IDs.
	Name string
	// File identifies the scenario in errors. If it is empty, Name is used.
	File string
	// Title is the first line of the first comment.
	Title string
	// Brokers is the number of brokers that the scenario needs. The default is 3.
	Brokers int
	// Properties are the broker properties that the scenario needs in addition to
	// those of its suite.
	Properties []Property
	// Features are the feature levels that the scenario needs. They are set
	// before it runs and restored afterwards.
	Features []Feature
	// Vendor is the product whose APIs the brokers must offer. Empty means any.
	Vendor string
	// Topics are created before the first step.
	Topics []Topic
	// Requirements are the APIs and features that the cluster must support.
	Requirements []Requirement
	// Steps are the commands in order.
	Steps []Step

	coordinators map[string]string // X1 or G1 → broker letter
	declared     map[string]int    // line number by keyword and subject, such as "topic T1"
	lines        []string          // the source, without line breaks
}

// file returns the scenario's name for errors.
func (s *Scenario) file() string { return cmp.Or(s.File, s.Name) }

// LineOf returns the line number of a directive, given its keyword and subject,
// such as "topic" and "T1". It returns 0 if there is no such directive.
func (s *Scenario) LineOf(directive, about string) int { return s.declared[directive+" "+about] }

// Mistake returns an error for a line of the scenario. Lines start at 1.
func (s *Scenario) Mistake(line int, why error) *SyntaxError {
	e := &SyntaxError{Name: s.file(), Line: line, Why: why.Error()}
	if !errors.Is(why, errUnknownCommand) {
		e.Text = s.lines[line-1]
	}
	return e
}

// at returns an error that quotes a line without its output. Line 0 means the
// whole scenario.
func (s *Scenario) at(line int, err error) error {
	switch {
	case err == nil:
		return nil
	case line == 0:
		return fmt.Errorf("%s: %w", s.file(), err)
	}
	command, _, _ := strings.Cut(s.lines[line-1], arrow)
	return fmt.Errorf("%s:%d: %s: %w", s.file(), line, strings.Join(strings.Fields(command), " "), err)
}

// Mode determines how often a step's command runs.
type Mode uint8

// The modes of a step.
const (
	// Once runs the command once and compares its output.
	Once Mode = iota
	// Await repeats the command until it produces the expected output or a
	// deadline passes.
	Await
	// Hold repeats the command for a period and requires the expected output
	// every time.
	Hold
	// Send runs the command once without waiting for the response. The output is
	// "sent" unless the response is immediate.
	Send
)

// Step is one command and its expected output.
type Step struct {
	Line    int // line number, starting at 1
	Mode    Mode
	Within  time.Duration // for Await and Hold; zero means the default
	Command string
	// Want is the expected output, lines joined by "\n". A command without
	// output has none.
	Want string

	arrow  bool // the source has "=>"
	extent int  // number of source lines
	compiled
}

const (
	arrow        = "=>"
	continuation = "  | "
)

// SyntaxError describes a line that Parse rejects.
type SyntaxError struct {
	Name string
	Line int
	Text string // the line; empty if it may hold a secret
	Why  string
}

// Error returns the file, line number, cause and line text.
func (e *SyntaxError) Error() string {
	if e.Text == "" {
		return fmt.Sprintf("%s:%d: %s", e.Name, e.Line, e.Why)
	}
	return fmt.Sprintf("%s:%d: %s: %q", e.Name, e.Line, e.Why, e.Text)
}

// Syntax errors that do not depend on the verb.
var (
	errStrayOutput = errors.New("output without a command; output lines must follow a command that ends in => and begin with two spaces, | and one space")
	errNoCommand   = errors.New("missing command")
)

// Parse parses a scenario. It accepts this package's verbs and those in extra,
// which may be nil. The error is a *SyntaxError.
func Parse(name, text string, extra ...Verb) (*Scenario, error) {
	s := &Scenario{Name: name, Brokers: 3, coordinators: map[string]string{}, declared: map[string]int{}, lines: splitLines(text)}
	verbs := verbTable(extra)
	for i := 0; i < len(s.lines); i++ {
		line := s.lines[i]
		fail := func(err error) (*Scenario, error) { return nil, s.Mistake(i+1, err) }
		switch kindOf(line) {
		case blankLine:
		case commentLine:
			if s.Title == "" {
				s.Title = strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(line), "#"))
			}
		case outputLine:
			return fail(errStrayOutput)
		case directiveLine:
			if len(s.Steps) > 0 {
				return fail(fmt.Errorf("directives must come before the first step"))
			}
			if err := s.directive(i+1, strings.Fields(line)); err != nil {
				return fail(err)
			}
		default:
			step, err := parseStep(s.lines, i, verbs)
			if err != nil {
				return fail(err)
			}
			s.Steps = append(s.Steps, step)
			i += step.extent - 1
		}
	}
	if err := s.check(); err != nil {
		return nil, err
	}
	return s, nil
}

// splitLines splits UTF-8 text at any line ending and removes byte order marks.
func splitLines(text string) []string {
	text = strings.ReplaceAll(strings.ToValidUTF8(text, "\ufffd"), "\ufeff", "")
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	lines := strings.Split(strings.TrimRight(text, "\r\n"), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimRight(line, "\r")
	}
	return lines
}

// lineKind classifies a line.
type lineKind uint8

const (
	stepLine lineKind = iota
	blankLine
	commentLine
	directiveLine
	outputLine
)

// kindOf classifies a line, ignoring indentation. Only output lines need an
// exact prefix, because the rest of such a line is literal.
func kindOf(line string) lineKind {
	words := strings.Fields(line)
	switch {
	case strings.HasPrefix(line, continuation), len(words) > 0 && strings.HasPrefix(words[0], "|"):
		return outputLine
	case len(words) == 0:
		return blankLine
	case strings.HasPrefix(words[0], "#"):
		return commentLine
	}
	if word, _, _ := strings.Cut(words[0], arrow); directives[word] {
		return directiveLine
	}
	return stepLine
}

func parseStep(lines []string, at int, verbs map[string]Verb) (Step, error) {
	step, words, err := splitStep(lines, at)
	if err != nil {
		return step, err
	}
	if words, err = step.parseMode(words); err != nil {
		return step, err
	}
	step.Command = strings.Join(words, " ")
	step.compiled, err = compile(words, verbs)
	return step, err
}

// splitStep separates a step's words from its output, without parsing them.
func splitStep(lines []string, at int) (step Step, words []string, err error) {
	step = Step{Line: at + 1, extent: 1}
	command, want, found := strings.Cut(lines[at], arrow)
	step.arrow, step.Want = found, strings.TrimSpace(want)
	for at+step.extent < len(lines) && strings.HasPrefix(lines[at+step.extent], continuation) {
		if !found || strings.TrimSpace(want) != "" {
			return step, nil, fmt.Errorf("multi-line output must start on the line after a trailing %s", arrow)
		}
		if step.extent > 1 {
			step.Want += "\n"
		}
		step.Want += strings.TrimPrefix(lines[at+step.extent], continuation)
		step.extent++
	}
	return step, strings.Fields(command), nil
}

func (s *Step) parseMode(words []string) ([]string, error) {
	if len(words) == 0 {
		return nil, errNoCommand
	}
	switch words[0] {
	case "await":
		s.Mode = Await
	case "hold":
		s.Mode = Hold
	case "send":
		s.Mode = Send
	default:
		return words, nil
	}
	words = words[1:]
	if len(words) == 0 {
		return nil, errNoCommand
	}
	if first := words[0][0]; s.Mode != Send && (first >= '0' && first <= '9' || first == '-') {
		var err error
		if s.Within, err = parsePeriod(words[0]); err != nil {
			return nil, err
		}
		words = words[1:]
	}
	if len(words) == 0 {
		return nil, errNoCommand
	}
	return words, nil
}

var directives = map[string]bool{"brokers": true, "property": true, "feature": true, "vendor": true, "topic": true, "id": true, "group": true, "requires": true}

func (s *Scenario) directive(line int, words []string) error {
	name, args := words[0], words[1:]
	if strings.Contains(name, arrow) {
		return fmt.Errorf("a directive cannot have output")
	}
	if len(args) == 0 {
		return fmt.Errorf("%s needs an argument", name)
	}
	about := args[0]
	switch name {
	case "brokers":
		n, err := strconv.Atoi(args[0])
		if err != nil || n < 1 || n > 26 || len(args) > 1 {
			return fmt.Errorf("brokers requires one integer from 1 to 26")
		}
		s.Brokers, about = n, ""
	case "property":
		key, value, ok := strings.Cut(strings.Join(args, " "), "=")
		if !ok || key == "" {
			return fmt.Errorf("property requires NAME=VALUE")
		}
		s.Properties = append(s.Properties, Property{key, value})
		about = key
	case "feature":
		feature, err := ParseFeature(strings.Join(args, " "))
		if err != nil {
			return err
		}
		s.Features = append(s.Features, feature)
		about = feature.Name
	case "vendor":
		if len(args) > 1 {
			return fmt.Errorf("vendor requires one name")
		}
		s.Vendor, about = args[0], ""
	case "topic":
		topic, err := parseTopic(args)
		if err != nil {
			return err
		}
		s.Topics = append(s.Topics, topic)
	case "id", "group":
		if err := s.coordinatorDirective(name, args); err != nil {
			return err
		}
	case "requires":
		r, err := parseRequirement(args)
		if err != nil {
			return err
		}
		s.Requirements = append(s.Requirements, r)
	}
	key := name + " " + about
	if before, twice := s.declared[key]; twice {
		return fmt.Errorf("%s is already set on line %d", strings.TrimSpace(key), before)
	}
	s.declared[key] = line
	return nil
}

func (s *Scenario) coordinatorDirective(name string, args []string) error {
	symbol := idSymbol
	if name == "group" {
		symbol = groupSymbol
	}
	letter, ok := strings.CutPrefix(args[len(args)-1], "coordinator=")
	if !ok || len(args) != 2 || !symbol.MatchString(args[0]) || !brokerLetter.MatchString(letter) {
		return fmt.Errorf("%s requires a symbol and coordinator=BROKER", name)
	}
	s.coordinators[args[0]] = letter
	return nil
}

// features are those that Kafka 4.3 has (rule J4).
var features = []string{"eligible.leader.replicas.version", "group.version", "kraft.version", "metadata.version", "share.version", "streams.version", "transaction.version"}

func checkFeature(name string) error {
	if !slices.Contains(features, name) {
		return fmt.Errorf("unknown feature %s; expected one of %s", name, strings.Join(features, ", "))
	}
	return nil
}

// ParseFeature parses a feature and its level in the form NAME=LEVEL.
func ParseFeature(text string) (Feature, error) {
	name, level, ok := strings.Cut(text, "=")
	if !ok {
		return Feature{}, fmt.Errorf("a feature must be NAME=LEVEL, such as transaction.version=1")
	}
	n, err := strconv.ParseInt(level, 10, 16)
	if err != nil || n < 0 {
		return Feature{}, fmt.Errorf("%s: invalid level %q; expected a non-negative integer", name, level)
	}
	return Feature{name, int16(n)}, checkFeature(name)
}

func parseRequirement(args []string) (Requirement, error) {
	number, isVersion := strings.CutPrefix(args[len(args)-1], "v")
	level, err := strconv.ParseInt(number, 10, 16)
	if err != nil || len(args) != 2 || level < 0 {
		return Requirement{}, fmt.Errorf("requires must be followed by an API and a version, or a feature and a level")
	}
	r := Requirement{args[0], int16(level)}
	if apiKey(r.Name) >= 0 {
		return r, nil
	}
	if isVersion {
		return r, fmt.Errorf("unknown API %s; expected a Kafka API name such as Produce", r.Name)
	}
	return r, checkFeature(r.Name)
}

// maxPartitions is the maximum partition count of a scenario's topic.
const maxPartitions = 100_000

func parseTopic(args []string) (Topic, error) {
	t := Topic{Symbol: args[0], Partitions: 1, Replicas: []string{"A"}}
	if !topicSymbol.MatchString(t.Symbol) {
		return t, fmt.Errorf("topic names must be T1, T2, …")
	}
	for _, arg := range args[1:] {
		key, value, ok := strings.Cut(arg, "=")
		if !ok {
			return t, fmt.Errorf("invalid topic setting %s; expected NAME=VALUE", arg)
		}
		switch key {
		case "partitions":
			n, err := strconv.ParseInt(value, 10, 32)
			if err != nil || n < 1 || n > maxPartitions {
				return t, fmt.Errorf("partitions must be an integer from 1 to %d", maxPartitions)
			}
			t.Partitions = int32(n)
		case "replicas":
			t.Replicas = strings.Split(value, ",")
			for i, letter := range t.Replicas {
				if !brokerLetter.MatchString(letter) || slices.Contains(t.Replicas[:i], letter) {
					return t, fmt.Errorf("replicas must be distinct brokers: A, B, …")
				}
			}
		default:
			t.Configs = append(t.Configs, Property{key, value})
		}
	}
	return t, nil
}

func renderOutput(output string) string {
	switch {
	case output == "":
		return ""
	case strings.Contains(output, "\n"):
		return " " + arrow + "\n" + continuation + strings.ReplaceAll(output, "\n", "\n"+continuation)
	}
	return " " + arrow + " " + output
}
