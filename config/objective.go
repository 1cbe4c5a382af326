package config

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
)

// LagObjective is the maximum LSO lag of matching groups on a topic before an alert
// fires.
type LagObjective struct {
	// Groups matches whole group names; never nil.
	Groups *regexp.Regexp
	// Offsets is the maximum LSO lag; 0 for no limit.
	Offsets int64
	// Age is the maximum age of the next unread record; 0 for no limit.
	Age time.Duration
}

func (o LagObjective) pattern() *regexp.Regexp { return o.Groups }

// Pattern is the expression for group names as it was written, without anchors.
func (o LagObjective) Pattern() string { return bare(o.Groups) }

// String returns the configured form: expression, offsets and age, separated by spaces.
// A dash means no limit.
func (o LagObjective) String() string { return objectiveText(o.Pattern(), o.Offsets, o.Age) }

func objectiveText(subject string, offsets int64, age time.Duration) string {
	return subject + " " + cmp.Or(unlessZero(offsets, formatInt), none) + " " + cmp.Or(unlessZero(age, text.Duration), none)
}

func formatInt(n int64) string { return strconv.FormatInt(n, 10) }

// An Objective is the lag that one group may have on a topic. A limit of 0 is none.
type Objective struct {
	// Name is the label objective: the pattern or the application's name, and the limits.
	Name    string
	Offsets int64
	Age     time.Duration
	// Own means that the operator wrote the objective, so cadence does not extend it.
	Own bool
}

// Objectives returns the objectives of a group.
//
// An entry takes a limit that it omits from alerts.group_lag. If that is the default objective's limit, it stays
// apart as rest, because the operator has not chosen it: cadence still extends it, and no counter measures it.
// rest is zero in all other cases.
func (d *Declared) Objectives(group string) (first, rest Objective) {
	listed := d.listedObjective(group)
	a := d.OfGroup(group)
	if a == nil || a.MaxLag == 0 && a.MaxLagOffsets == 0 {
		return listed, Objective{}
	}
	first = Objective{Offsets: a.MaxLagOffsets, Age: a.MaxLag, Own: true}
	switch {
	case listed.Own:
		first.Offsets, first.Age = cmp.Or(first.Offsets, listed.Offsets), cmp.Or(first.Age, listed.Age)
	case first.Offsets == 0:
		rest = Objective{Name: listed.Name, Offsets: listed.Offsets}
	case first.Age == 0:
		rest = Objective{Name: listed.Name, Age: listed.Age}
	}
	first.Name = objectiveText(a.Name, first.Offsets, first.Age)
	return first, rest
}

// listedObjective returns a group's objective by alerts.group_lag. A group that matches no entry has the default
// one, so that an entry for one group does not end the lag tickets of all others. An empty list turns them all off.
func (d *Declared) listedObjective(group string) Objective {
	if len(d.listed) == 0 {
		return Objective{}
	}
	if i := d.objectives.Index(group); i >= 0 {
		return d.listed[i]
	}
	return d.listed[len(d.listed)-1]
}

// listedObjectives returns the objective of each entry of a list, followed by the default one.
func listedObjectives(entries []LagObjective) (listed []Objective) {
	if len(entries) == 0 {
		return nil
	}
	for _, o := range append(slices.Clip(entries), defaultObjective) {
		listed = append(listed, Objective{Name: o.String(), Offsets: o.Offsets, Age: o.Age, Own: o.Absolute()})
	}
	return listed
}

// HasOwnObjective reports whether the operator has written some objective with a limit.
func (d *Declared) HasOwnObjective() bool {
	return slices.ContainsFunc(d.listed, Objective.Measured) ||
		slices.ContainsFunc(d.applications.all, func(a Application) bool { return a.MaxLag > 0 || a.MaxLagOffsets > 0 })
}

// Measured reports whether the time within the objective is counted. An objective without limits only turns
// the tickets off.
func (o Objective) Measured() bool { return o.Own && (o.Offsets > 0 || o.Age > 0) }

// none means no limit.
const none = "-"

// objectiveForm describes the syntax, for errors.
const objectiveForm = `a regular expression for groups, offsets and an age, such as "billing-.* 10000 5m", with - for no limit`

func parseObjective(text string) (LagObjective, error) {
	fields := strings.Fields(text)
	if len(fields) != 3 {
		return LagObjective{}, errors.New("must be " + objectiveForm)
	}
	var o LagObjective
	var err error
	if o.Groups, err = wholeName(fields[0]); err != nil {
		return o, err
	}
	if fields[1] != none {
		o.Offsets, err = strconv.ParseInt(fields[1], 10, 64)
		if err != nil || o.Offsets < 1 {
			return o, fmt.Errorf("must have a number above 0, or - for no limit, as its offsets (got %s)", quote(fields[1]))
		}
	}
	if fields[2] != none {
		o.Age, err = ParseDuration(fields[2], time.Second, math.MaxInt64)
		if err != nil {
			return o, fmt.Errorf("must have a duration of at least 1s (in s, m or h), or - for no limit, as its age (got %s)", quote(fields[2]))
		}
	}
	return o, nil
}

// objectives declares a list of objectives, which may be empty.
func objectives(key, flag, help string, field func(*Config) *Declarations[LagObjective]) setting {
	return setting{
		key: key, flag: flag, help: help, kind: objectiveList,
		set: func(c *Config, texts []string) error {
			parsed, seen := []LagObjective{}, make(map[string]bool)
			for _, text := range texts {
				o, err := parseObjective(text)
				if err != nil {
					return fmt.Errorf("entry %s %w", quote(text), err)
				}
				if seen[o.Pattern()] {
					return fmt.Errorf("has two entries for %s, and the second would never apply; remove one", cut(o.Pattern()))
				}
				parsed, seen[o.Pattern()] = append(parsed, o), true
			}
			*field(c) = Declare(parsed...)
			return nil
		},
		get: func(c *Config) []string {
			texts := []string{}
			for _, o := range field(c).entries {
				texts = append(texts, o.String())
			}
			return texts
		},
	}
}
