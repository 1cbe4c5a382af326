package config

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// Files returns the configuration file and the files that settings refer to.
func (l *Loaded) Files() []string {
	files := slices.Clone(l.referenced)
	if l.file != "" {
		files = append(files, l.file)
	}
	for _, s := range settings {
		if s.files != nil {
			files = append(files, s.files(&l.config)...)
		}
	}
	for _, member := range l.clusters {
		files = append(files, member.Files()...)
	}
	return files
}

// Changes returns the keys of the settings that differ from other. New content in
// a secret's file is not a change, because the file is read on each use.
func (c Config) Changes(other Config) []string {
	var keys []string
	for _, s := range settings {
		if s.differs(&c, &other) {
			keys = append(keys, s.key)
		}
	}
	return keys
}

// alertsOfSweeps are the keys of the section alerts on which group states depend too. A test of package
// monitor fails if the collector gets a key that is missing here.
var alertsOfSweeps = []string{"alerts.group_stopped", "alerts.group_seen", "alerts.group_lag", "alerts.ephemeral_groups"}

// SweepsLike reports whether other reads the same cluster in the same way, under
// the same label.
func (c Config) SweepsLike(other Config) bool {
	for _, key := range c.Changes(other) {
		section, _, _ := strings.Cut(key, ".")
		if slices.Contains(alertsOfSweeps, key) || !slices.Contains([]string{"granularity", "sample_limit", "alerts", "compatibility", "web", "reload", "log"}, section) {
			return false
		}
	}
	return c.Sweep == other.Sweep // an explicit timeout can equal the derived one
}

// Follows returns [Problems] for changed settings that require a restart.
func (l *Loaded) Follows(inEffect Config) error {
	var problems Problems
	for _, s := range settings {
		if before := s.get(&inEffect); s.fixed && !slices.Equal(s.get(&l.config), before) {
			problems = append(problems, l.problem(s.key, fmt.Sprintf(
				"requires a restart to change (currently %s); revert it, or restart the exporter", quote(inline(before)))))
		}
	}
	if len(problems) > 0 {
		return problems
	}
	return nil
}

// A Watch detects changes by content, so it also notices the symbolic link swaps
// of a mounted ConfigMap.
type Watch struct {
	known string // of the configuration in effect
	next  string // of a change that was seen once
}

// Know records the files as they were when l was loaded.
func (w *Watch) Know(l *Loaded) { w.known, w.next = l.digests.text(), "" }

// KnowPresent records the files as they are now.
func (w *Watch) KnowPresent(files []string) { w.known, w.next = digests{}.add(files...).text(), "" }

// Changed reports whether the files differ from those recorded, and records them
// if so. A change must be seen twice, so that a half-written file is not loaded.
func (w *Watch) Changed(files []string) bool {
	switch found := (digests{}).add(files...).text(); {
	case found == w.known:
		w.next = ""
	case found != w.next:
		w.next = found
	default:
		w.known, w.next = found, ""
		return true
	}
	return false
}

// digests holds content hashes by path.
type digests map[string][sha256.Size]byte

// text returns a comparable form of d. fmt prints maps in the order of their keys.
func (d digests) text() string { return fmt.Sprintf("%x", d) }

// add hashes the files that d does not have yet.
func (d digests) add(files ...string) digests {
	for _, name := range files {
		if _, known := d[name]; !known {
			d[name] = input.Digest(name)
		}
	}
	return d
}
