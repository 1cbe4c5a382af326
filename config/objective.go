package config

import (
	"errors"
	"fmt"
	"math"
	"regexp"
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
func (o LagObjective) String() string {
	offsets, age := none, none
	if o.Offsets > 0 {
		offsets = strconv.FormatInt(o.Offsets, 10)
	}
	if o.Age > 0 {
		age = text.Duration(o.Age)
	}
	return o.Pattern() + " " + offsets + " " + age
}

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
