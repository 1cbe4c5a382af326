package config

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
)

// Cadence is the usual cycle of the groups or applications that a pattern matches.
type Cadence struct {
	// Names matches whole names; never nil.
	Names *regexp.Regexp
	Cycle time.Duration
}

// text returns the configured form.
func (c Cadence) text() string { return bare(c.Names) + " " + text.Duration(c.Cycle) }

func (c Cadence) pattern() *regexp.Regexp { return c.Names }

// Cadences is an ordered list of cadences. The zero value is the empty list.
type Cadences struct{ Declarations[Cadence] }

// Of returns the cycle of the first entry that matches name, or 0.
func (list Cadences) Of(name string) time.Duration {
	if i := list.Index(name); i >= 0 {
		return list.entries[i].Cycle
	}
	return 0
}

// SameEntry reports whether one entry applies to both names.
func (list Cadences) SameEntry(a, b string) bool {
	i := list.Index(a)
	return i >= 0 && i == list.Index(b)
}

// parseCadence parses "PATTERN DURATION". The pattern may contain spaces.
func parseCadence(text string) (c Cadence, err error) {
	text = strings.TrimSpace(text)
	at := strings.LastIndexAny(text, " \t")
	if at < 0 {
		return c, errors.New(`needs a regular expression and a duration, such as "flink-.* 10m"`)
	}
	if c.Names, err = wholeName(strings.TrimSpace(text[:at])); err != nil {
		return c, err
	}
	if c.Cycle, err = ParseDuration(text[at+1:], time.Second, week); err != nil {
		return c, errors.New("must end with a duration from 1s to 7d, such as 10m")
	}
	return c, nil
}

// cadences declares a list of cadences, which may be empty.
func cadences(key, flag, help string, field func(*Config) *Cadences) setting {
	return setting{
		key: key, flag: flag, help: help, kind: patternList,
		set: func(c *Config, texts []string) error {
			var parsed []Cadence
			for _, text := range texts {
				entry, err := parseCadence(text)
				if err != nil {
					return fmt.Errorf("has the entry %s, which %w", quote(text), err)
				}
				parsed = append(parsed, entry)
			}
			*field(c) = Cadences{Declare(parsed...)}
			return nil
		},
		get: func(c *Config) []string {
			texts := []string{}
			for _, entry := range field(c).entries {
				texts = append(texts, entry.text())
			}
			return texts
		},
	}
}
