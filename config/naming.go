package config

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// OtherApplication is the application of transactional IDs that match no pattern. The
// exporter also uses it beyond its limit on distinct names.
const OtherApplication = "other"

const uuidPattern = `(?i:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})`

// withUUID matches a name, a random UUID and any counters after it.
const withUUID = `(.+?)[-._:]?` + uuidPattern + `[-._:\d]*`

// ulidPattern has 26 characters of Crockford's base 32. The first one is part of a time.
const ulidPattern = `(?i:[0-7][0-9a-hjkmnp-tv-z]{25})`

// withHex matches a name, a hexadecimal number and perhaps a counter. Docker's host names have
// twelve digits, and a shortened UUID has eight.
const withHex = `(.+)[-._][0-9a-f]{8,}(?:[-._]\d+)?`

const uuidLength, ulidLength = 36, 26

var (
	onlyUUID = regexp.MustCompile(`^` + uuidPattern + `$`)
	onlyULID = regexp.MustCompile(`^` + ulidPattern + `$`)
)

func isUUID(s string) bool { return len(s) == uuidLength && onlyUUID.MatchString(s) }
func isULID(s string) bool { return len(s) == ulidLength && onlyULID.MatchString(s) }

// isNameless reports whether an ID is only a UUID or a ULID, and perhaps a counter. The built-in
// patterns would make a new application of each. Before two counters, it is the fixed prefix of a Flink job.
func isNameless(r release, id string) bool {
	if isUUID(id) { // its last part can look like a counter
		return true
	}
	id, _ = cutCounter(id)
	return r != release050 && (isUUID(id) || isULID(id))
}

// isBareNanoID is isNameless for a NanoID. That is a guess, so it applies only if the list has that pattern.
func (a *NamingPatterns) isBareNanoID(r release, id string) bool {
	id, _ = cutCounter(id)
	_, hasSecondCounter := cutCounter(id)
	return r != release050 && !hasSecondCounter && isNanoID(id) &&
		slices.ContainsFunc(a.patterns, func(p applicationPattern) bool { return p.text == nanoID })
}

// mayHaveULID reports whether an ID has enough letters and digits in a row. It is much faster than the expression.
func mayHaveULID(id string) bool {
	run := 0
	for i := 0; i < len(id) && run < ulidLength; i++ {
		if run++; classOf(id[i]) == '-' {
			run = 0
		}
	}
	return run == ulidLength
}

// generated is a character of the suffixes that Kubernetes generates, which have no vowels.
const generated = `[bcdf-hj-np-tv-z2456789]`

// builtinPatterns match the transactional IDs that common clients generate.
var builtinPatterns = map[string][]string{
	// <application.id>-<random UUID>-<thread>, and with a producer for each task
	// <application.id>-<subtopology>_<partition>.
	"streams": {withUUID, `(.+)-\d+_\d+`},
	// <prefix>-<subtask>-<checkpoint>, or <operators>-<operator id>-<number> in the
	// legacy sink. The first pattern excludes Connect tasks, which can have the same
	// shape.
	"flink": {`(connect-cluster-.+-\d+)-\d+`, `(.+)-[0-9a-f]{32}-\d+`, `(.+)-\d+-\d+`},
	// connect-cluster-<group.id> of the leader, <group.id>-<connector>-<task>.
	"connect": {`(connect-cluster-.+)`, `(.+)-\d+`},
	// <prefix><number>, <prefix><group>.<topic>.<partition>.
	"spring": {withUUID, `(.*[^-._\d])[-._]?\d+`},
	// Pod names: <name>-<hash>-<random> in a Deployment, <name>-<index> in a StatefulSet,
	// <name>-<random> in a DaemonSet or Job, with a Job's time or index before the random part.
	// A container outside Kubernetes has a hexadecimal name. A number may follow.
	"kubernetes": {
		`(.+)-` + generated + `{6,10}-` + generated + `{5}(?:[-._]\d+)?`,
		`(.+?)(?:-\d+)?-` + generated + `{5}(?:[-._]\d+)?`,
		withHex,
		`(.+)-\d+(?:[-._]\d+)?`,
	},
	// SeaTunnel<random number>-<checkpoint>. Each subtask has its own number; see identity.Shared.
	seaTunnel: {`(SeaTunnel)\d+-\d+`},
	// <name>-<ULID>, and any counters.
	ulid: {`(.+?)[-._:]` + ulidPattern + `[-._:\d]*`},
	// <name>-<NanoID>, and any counters. No expression can tell a NanoID from a name, so beforeNanoID does.
	nanoID: {},
	// An ID without digits is the application name.
	"plain": {`(\D+)`},
}

const seaTunnel, ulid, nanoID = "seatunnel", "ulid", "nanoid"

// laterPatterns are the built-in patterns that release 0.5.0 lacked.
var laterPatterns = []string{seaTunnel, ulid, nanoID}

// defaultPatterns are ordered from most to least specific.
var defaultPatterns = []string{seaTunnel, ulid, "streams", nanoID, "flink", "kubernetes", "connect", "spring", "plain"}

// defaultApplications compiles defaultPatterns once, because the flags of every command need them.
var defaultApplications = sync.OnceValue(func() *NamingPatterns {
	a, err := parseApplications(defaultPatterns)
	if err != nil {
		panic("config: a built-in pattern " + err.Error())
	}
	return a
})

// NamingPatterns maps transactional IDs to application names. It is immutable.
type NamingPatterns struct {
	patterns []applicationPattern
}

// applicationPattern is one entry of the setting.
type applicationPattern struct {
	text string
	all  []*regexp.Regexp
}

// parseApplications compiles the entries of the setting.
func parseApplications(entries []string) (*NamingPatterns, error) {
	a := &NamingPatterns{}
	for _, text := range entries {
		p := applicationPattern{text: text}
		expressions, ready := builtinPatterns[text]
		if !ready {
			expressions = []string{text}
		}
		for _, expression := range expressions {
			re, err := wholeName(expression)
			if err != nil {
				return nil, fmt.Errorf("entry %q %w", text, err)
			}
			if re.NumSubexp() != 1 {
				known := slices.Sorted(maps.Keys(builtinPatterns))
				return nil, fmt.Errorf("entry %q must have exactly one capture group; put parentheses around the application name and use (?:…) elsewhere, or use one of %s%s",
					text, strings.Join(known, ", "), Suggestion(text, known, ""))
			}
			p.all = append(p.all, re)
		}
		a.patterns = append(a.patterns, p)
	}
	return a, nil
}

// Of returns the application of a transactional ID: the capture group of the first
// matching pattern.
func (a *NamingPatterns) Of(id string) string { return a.nameIn(thisRelease, id) }

// A release decides which built-in patterns apply.
type release int

const (
	thisRelease release = iota
	// release050 lacked withHex and laterPatterns. Settings can still have the names that it derived.
	release050
)

// nameIn returns the application that a transactional ID has in a release.
func (a *NamingPatterns) nameIn(r release, id string) string {
	hasName := !isNameless(r, id) && !a.isBareNanoID(r, id)
	for _, p := range a.patterns {
		builtin := builtinPatterns[p.text]
		if !hasName && builtin != nil || r == release050 && slices.Contains(laterPatterns, p.text) {
			continue
		}
		if p.text == ulid && !mayHaveULID(id) || p.text == seaTunnel && !strings.HasPrefix(id, "SeaTunnel") {
			continue
		}
		if p.text == nanoID {
			if name := beforeNanoID(id); name != "" {
				return name
			}
		}
		for i, re := range p.all {
			if r == release050 && builtin != nil && builtin[i] == withHex {
				continue
			}
			if at := re.FindStringSubmatchIndex(id); at != nil && at[2] >= 0 && at[3] > at[2] {
				return id[at[2]:at[3]]
			}
		}
	}
	return OtherApplication
}

// namingPatterns declares a list of application patterns.
func namingPatterns(key, flag, help string, field func(*Config) **NamingPatterns) setting {
	return setting{
		key: key, flag: flag, help: help, kind: patternList,
		set: func(c *Config, texts []string) error {
			a, err := parseApplications(texts)
			if err == nil {
				*field(c) = a
			}
			return err
		},
		get: func(c *Config) []string {
			texts := []string{}
			for _, p := range (*field(c)).patterns {
				texts = append(texts, p.text)
			}
			return texts
		},
	}
}
