package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// Sources are the places that settings come from.
type Sources struct {
	// File is the configuration file. Default: LSO_EXPORTER_CONFIG_FILE, else none.
	File string
	// Environment holds NAME=VALUE entries, as os.Environ gives them.
	Environment []string
	// Flags are the flags that were given; nil for none.
	Flags *Flags
	// Offline is for commands that do not connect. Secrets may then refer to unset
	// variables, and kafka.command_config is not read.
	Offline bool
}

// Origin is where a setting's value comes from.
type Origin struct {
	// Source is a file's name, "environment" or "command line"; empty for the
	// default.
	Source string
	// Line is the line in the file, from 1; 0 outside a file.
	Line int
	// Key names the setting the way Source does.
	Key string
}

// String is the origin as "config print" shows it.
func (o Origin) String() string {
	switch {
	case o.Source == "":
		return "default"
	case o.Line > 0:
		return fmt.Sprintf("%s:%d", o.Source, o.Line)
	}
	return o.Source
}

// An assignment is a value that one source has for one setting.
type assignment struct {
	setting setting
	texts   []string
	written []string // texts before ${NAME} was replaced; nil if the source expands none
	shown   string   // the value as a Problem names it
	origin  Origin
	// literal marks a value from a client properties file, in which file: has no
	// special meaning.
	literal bool
	// fallback marks a name from a client properties file; see applyScopeDefaults.
	fallback bool
	// entries has the lines of the setting applications, if it comes from a file.
	entries []writtenEntry
}

// Loaded holds values that are each valid on their own. [Loaded.Validated] checks
// them together and returns a [Config].
type Loaded struct {
	config      Config
	file        string
	sidecar     bool
	environment map[string]string
	digests     digests  // of all files, as they were read
	referenced  []string // the files that kafka.command_config led to
	origins     map[string]Origin
	// written holds the unexpanded texts of settings with a ${NAME} reference. They
	// are printed instead of the values.
	written map[string][]string
	// configuredCluster is the setting "cluster" without the command line.
	configuredCluster string

	clusters []*Loaded    // the entries of "clusters"
	entry    []assignment // of one of those
}

const (
	fromEnvironment = "environment"
	fromCommandLine = "command line"
)

// OnCommandLine returns a problem with a flag, or with an argument if key is
// empty.
func OnCommandLine(key, value, fault string) Problem {
	return Problem{Source: fromCommandLine, Key: key, Value: value, Fault: fault}
}

// configFileVariable names the file when no flag does.
const configFileVariable = environmentPrefix + "CONFIG_FILE"

// Load reads all sources. Its error is [Problems].
func Load(sources Sources) (*Loaded, error) { return LoadContext(context.Background(), sources) }

// LoadContext is Load, but stops waiting for a pipe when ctx is done.
func LoadContext(ctx context.Context, sources Sources) (*Loaded, error) {
	loaded, problems := load(ctx, sources)
	if len(problems) > 0 {
		return nil, problems
	}
	return loaded, nil
}

// Salvage returns the valid values of a configuration that may have problems, and
// defaults for the rest. The result is not validated as a whole; it is enough to
// log and to serve HTTP.
func Salvage(ctx context.Context, sources Sources) Config {
	loaded, _ := load(ctx, sources)
	c := loaded.config
	if c.Web.ConfigFile != "" && checkWebConfigFile(c.Web.ConfigFile) != nil {
		c.Web.ConfigFile = ""
	}
	return c
}

func load(ctx context.Context, sources Sources) (*Loaded, Problems) {
	environment := make(map[string]string)
	for _, entry := range sources.Environment {
		name, value, _ := strings.Cut(entry, "=")
		environment[name] = value
	}
	loaded, f := newLoaded(cmp.Or(sources.File, environment[configFileVariable]), environment), &file{}
	if loaded.file != "" {
		loaded.digests.add(loaded.file) // before the read, so that a concurrent write triggers a reload
		f = readFile(ctx, loaded.file, environment, sources.Offline)
	}
	assignments := append(f.assignments, readEnvironment(environment)...)
	if sources.Flags != nil {
		assignments, loaded.sidecar = append(assignments, sources.Flags.assignments...), sources.Flags.Sidecar
	}
	unresolved := expandSecrets(assignments[len(f.assignments):], environment, sources.Offline)
	oversized := checkPatternSizes(assignments, f.clusters)
	if oversized != nil {
		assignments = slices.DeleteFunc(assignments, assignment.hasPatterns)
	}
	problems := slices.Concat(f.problems, unresolved, oversized, unknownVariables(environment), loaded.apply(ctx, assignments, sources.Offline))
	if len(problems) == 0 && f.clusters != nil {
		loaded, problems = loaded.loadClusters(ctx, assignments, f.clusters, sources.Offline)
	}
	if len(problems) > 0 {
		order := []string{loaded.file, fromEnvironment, fromCommandLine}
		slices.SortStableFunc(problems, func(a, b Problem) int {
			return cmp.Or(slices.Index(order, a.Source)-slices.Index(order, b.Source), a.Line-b.Line)
		})
		return loaded, problems
	}
	loaded.digests.add(loaded.Files()...)
	return loaded, nil
}

func newLoaded(file string, environment map[string]string) *Loaded {
	return &Loaded{
		config: defaultConfig(), file: file, environment: environment,
		origins: make(map[string]Origin), written: make(map[string][]string), digests: digests{},
	}
}

// apply stores assignments. Later ones win.
func (l *Loaded) apply(ctx context.Context, assignments []assignment, offline bool) (problems Problems) {
	if !offline {
		assignments, problems = l.withClientFile(ctx, assignments)
	}
	var fallbacks []assignment
	for _, a := range assignments {
		if a.fallback {
			fallbacks = append(fallbacks, a)
		} else if problem := l.assign(a); problem != nil {
			problems = append(problems, *problem)
		}
	}
	l.nameCASetting()
	l.applyStateDirectory()
	return append(problems, l.applyScopeDefaults(fallbacks)...)
}

// withClientFile prepends the assignments of kafka.command_config.
func (l *Loaded) withClientFile(ctx context.Context, assignments []assignment) ([]assignment, Problems) {
	own := make(map[string]string)
	for _, a := range assignments {
		own[a.setting.key] = inline(a.texts)
	}
	client := own[commandConfigKey]
	if client == "" {
		return assignments, nil
	}
	if strings.Contains(client, "\n") || propertyLine.MatchString(client) {
		return assignments, Problems{{Source: "configuration", Key: commandConfigKey, Fault: "holds properties, not a path; save them in a file"}}
	}
	f := &clientFile{name: client, environment: l.environment, overrides: own, read: func(name string) ([]byte, error) {
		if name != client {
			l.referenced = append(l.referenced, name)
		}
		l.digests.add(name) // before the read, so that a concurrent write triggers a reload
		return input.ReadContext(ctx, name)
	}}
	translated, invalid := f.load()
	var base []assignment
	for _, t := range translated {
		if _, overridden := own[t.key]; !overridden { // an overridden placeholder need not be valid
			base = append(base, clientAssignment(f.fileOf(t.from), t))
		}
	}
	return append(base, assignments...), invalid
}

// clientAssignment drops empty and repeated entries, which Kafka's clients tolerate.
func clientAssignment(file string, t clientSetting) assignment {
	s, _ := lookUp(t.key)
	if t.entries == nil {
		t.entries = s.entries(t.from.text)
	}
	var texts []string
	for _, entry := range t.entries {
		if entry != "" && len(texts) <= maxEntries && !slices.Contains(texts, entry) {
			texts = append(texts, entry)
		}
	}
	return assignment{setting: s, texts: texts, literal: !t.fallback, fallback: t.fallback, origin: Origin{Source: file, Line: t.from.line, Key: t.from.key}}
}

// quoted matches the parts of a fault that quote the value. They are removed where
// the value may be a secret.
var quoted = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|` + "`[^`]*`")

func (l *Loaded) assign(a assignment) *Problem {
	referred := a.written != nil && !slices.Equal(a.written, a.texts)
	err := areText(a.texts)
	if err == nil && len(a.texts) > 1 && slices.Contains(a.texts, "") {
		err = errors.New("has an empty entry; remove it, with its comma")
	}
	switch {
	case err != nil:
	case (a.literal || a.setting.kind.host) && !a.setting.kind.secret && inQuotes.MatchString(inline(a.texts)):
		err = errors.New(quotesFault)
	case len(a.texts) > maxEntries:
		err = errTooManyEntries
	case a.literal && a.setting.secret != nil:
		*a.setting.secret(&l.config) = NewSecret(a.texts[0])
	default:
		changed := l.config // an invalid value must leave the previous one
		if err = a.setting.set(&changed, a.texts); err == nil {
			l.config = changed
		}
	}
	if err == nil && a.setting.kind.secret && a.origin.Source == fromCommandLine && a.shown == shownSecret {
		err = fmt.Errorf("would be visible in the process list; pass a file, such as file:/run/secrets/password, or set %s", a.setting.environment())
	}
	if err != nil {
		fault := err.Error()
		if !a.setting.kind.secret {
			fault = withPastedCharacter(fault, "the value", inline(a.texts))
		}
		if referred || a.literal {
			fault = quoted.ReplaceAllLiteralString(fault, "…")
		}
		if e, ofEntry := errors.AsType[*entryError](err); ofEntry && a.entries != nil {
			a.origin.Line = e.lineIn(a.entries)
		}
		return &Problem{
			Source: a.origin.Source, Line: a.origin.Line, Key: a.origin.Key,
			Value: a.shown, Fault: fault,
		}
	}
	if a.setting.key == "cluster" && a.origin.Source != fromCommandLine {
		l.configuredCluster = l.config.Cluster
	}
	l.origins[a.setting.key] = a.origin
	delete(l.written, a.setting.key)
	if referred && !(a.setting.kind.secret && maskSecret(a.written[0]) == shownSecret) {
		l.written[a.setting.key] = a.written
	}
	return nil
}

// areText rejects bytes that a variable or flag can hold but a YAML file cannot.
func areText(texts []string) error {
	for _, text := range texts {
		if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
			return errors.New("must be UTF-8 text")
		}
	}
	return nil
}

// Validated checks that required settings are present, that settings agree with
// each other, and that their files are readable. Its error is [Problems].
func (l *Loaded) Validated() (Config, error) {
	if l.clusters != nil {
		return l.onlyCluster()
	}
	return l.validated(true)
}

// ValidatedOffline is Validated without the connection settings.
func (l *Loaded) ValidatedOffline() (Config, error) { return l.validated(false) }

func (l *Loaded) validated(connects bool) (Config, error) {
	c := l.config
	c.Pod = l.pod()
	var problems Problems
	complain := func(key, fault string) {
		p := l.problem(key, fault)
		if s, _ := lookUp(key); p.Value == "" {
			p.Value = inline(s.get(&c)) // a default that was derived meanwhile
		}
		problems = append(problems, p)
	}

	if connects {
		c.resolveConnection(complain, l.environment)
	} else {
		c.Kafka.resolveBrokers()
	}
	c.resolveTimeouts(complain)
	c.checkAlerts(complain)
	problems = append(problems, l.checkPageAfter()...)
	c.checkScope(complain)
	c.checkShard(complain)
	c.checkMemberLabels(complain)
	for _, s := range settings {
		if s.verify != nil && connects {
			if err := s.verify(&c); err != nil {
				complain(s.key, err.Error())
			}
		}
	}
	if c.Web.ConfigFile != "" {
		if err := checkWebConfigFile(c.Web.ConfigFile); err != nil {
			complain("web.config_file", fmt.Sprintf("is not a valid web configuration file (%s); fix the file or the path", strings.Join(strings.Fields(err.Error()), " ")))
		}
	}
	if len(problems) > 0 {
		return Config{}, problems
	}
	return c, nil
}

// problem locates a fault at the source of a setting's value.
func (l *Loaded) problem(key, fault string) Problem {
	s, _ := lookUp(key)
	origin := l.origins[key]
	if origin.Source == "" {
		origin.Source, origin.Key = "configuration", key
		if l.file != "" {
			origin.Source = l.file
		}
		if l.entry != nil {
			origin.Line = l.entry[0].origin.Line
		}
	}
	if origin.Source == l.config.Kafka.CommandConfig {
		fault = withPasswordProperties.Replace(fault)
	}
	return Problem{
		Source: origin.Source, Line: origin.Line, Key: origin.Key,
		Value: strings.Join(l.texts(s), ","), Fault: fault,
	}
}

// texts is a setting's value as it may be shown.
func (l *Loaded) texts(s setting) []string {
	if written, ok := l.written[s.key]; ok {
		return written
	}
	return s.get(&l.config)
}
