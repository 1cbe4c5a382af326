package config

import (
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

// Application is one entry of the setting applications. A field that the entry omits has its zero value.
type Application struct {
	Name, Team string
	// Groups and TransactionalIDs match whole names. At most one of them is nil.
	Groups, TransactionalIDs *regexp.Regexp
	// TakeTurns means that one of the groups is enough for a topic.
	TakeTurns bool

	CommitInterval, TransactionDuration time.Duration
	// PageAfter replaces the thresholds of the pages on a stop and on a stall.
	PageAfter time.Duration

	MaxLag        time.Duration
	MaxLagOffsets int64
}

// shortestPageAfter is the interval at which the rules evaluate pages. It is also more than a usual
// rebalance takes, so a shorter page_after would page for each deployment, and no sooner.
const shortestPageAfter = time.Minute

// An applicationField is one key of an entry.
type applicationField struct {
	name, help string
	kind       kind
	// ofGroups means that the field has no effect without groups.
	ofGroups    bool
	least, most time.Duration // the bounds of a duration

	// set stores texts: exactly one, unless the kind is regexpKind. get returns "" for an omitted field.
	set func(a *Application, texts []string) error
	get func(a *Application) string
}

// applicationFields declares every key of an entry.
var applicationFields = []applicationField{
	labelField("name", "The label `application` of its producers, and of its groups' alerts. Required.",
		func(a *Application) *string { return &a.Name }),
	labelField("team", "The label `team` of the alerts about its groups and producers.",
		func(a *Application) *string { return &a.Team }),
	patternField("groups", "Its consumer groups. Each must run, unless take_turns is set.",
		func(a *Application) **regexp.Regexp { return &a.Groups }),
	ofGroups(applicationField{
		name: "take_turns", help: "One of its groups is enough for a topic, as with blue and green deployments.", kind: boolKind,
		set: func(a *Application, texts []string) (err error) {
			a.TakeTurns, err = ParseBool(texts[0])
			return err
		},
		get: func(a *Application) string { return unlessZero(a.TakeTurns, strconv.FormatBool) },
	}),
	patternField("transactional_ids", "The transactional IDs of its producers.",
		func(a *Application) **regexp.Regexp { return &a.TransactionalIDs }),
	ofGroups(durationField("commit_interval", "How often its groups commit, as in groups.commit_intervals.",
		func(a *Application) *time.Duration { return &a.CommitInterval }, time.Second, week)),
	durationField("transaction_duration", "How long its transactions take, as in transactions.durations.",
		func(a *Application) *time.Duration { return &a.TransactionDuration }, time.Second, week),
	durationField("page_after", "Replaces alerts.group_stopped and alerts.stalled, and can raise alerts.producers_failing.",
		func(a *Application) *time.Duration { return &a.PageAfter }, shortestPageAfter, week),
	ofGroups(durationField("max_lag", "The maximum age of an unread record, as in alerts.group_lag.",
		func(a *Application) *time.Duration { return &a.MaxLag }, time.Second, math.MaxInt64)),
	ofGroups(applicationField{
		name: "max_lag_offsets", help: "The maximum LSO lag on a topic, as in alerts.group_lag.", kind: numberKind,
		set: func(a *Application, texts []string) (err error) {
			if a.MaxLagOffsets, err = strconv.ParseInt(texts[0], 10, 64); err != nil || a.MaxLagOffsets < 1 {
				return errors.New("must be a whole number above 0, such as 1000")
			}
			return nil
		},
		get: func(a *Application) string { return unlessZero(a.MaxLagOffsets, formatInt) },
	}),
}

func ofGroups(f applicationField) applicationField {
	f.ofGroups = true
	return f
}

// unlessZero formats a value, and returns "" for the zero value.
func unlessZero[T comparable](value T, format func(T) string) string {
	var zero T
	if value == zero {
		return ""
	}
	return format(value)
}

// labelField declares a field that becomes the value of a label.
func labelField(name, help string, field func(*Application) *string) applicationField {
	return applicationField{
		name: name, help: help, kind: textKind,
		set: func(a *Application, texts []string) error {
			if strings.TrimSpace(texts[0]) == "" {
				return errors.New("must not be empty")
			}
			*field(a) = texts[0]
			return oneLine(texts[0])
		},
		get: func(a *Application) string { return *field(a) },
	}
}

func patternField(name, help string, field func(*Application) **regexp.Regexp) applicationField {
	return applicationField{
		name: name, help: help, kind: regexpKind,
		set: func(a *Application, texts []string) (err error) {
			if slices.Contains(texts, "") {
				return errors.New("must not be empty, which would match nothing; write a regular expression, or remove the key")
			}
			*field(a), err = anyOf(texts)
			return err
		},
		get: func(a *Application) string { return unlessZero(*field(a), bare) },
	}
}

func durationField(name, help string, field func(*Application) *time.Duration, least, most time.Duration) applicationField {
	return applicationField{
		name: name, help: help, kind: durationKind, least: least, most: most,
		set: func(a *Application, texts []string) (err error) {
			*field(a), err = ParseDuration(texts[0], least, most)
			return err
		},
		get: func(a *Application) string { return unlessZero(*field(a), text.Duration) },
	}
}

// check returns the fault of an entry whose fields are each valid.
func (a *Application) check() error {
	switch {
	case a.Name == "":
		return errors.New("has no name; add one, such as name: billing")
	case a.Name == OtherApplication:
		return errors.New("has the name that stands for all unnamed producers; choose another")
	case a.Groups == nil && a.TransactionalIDs == nil:
		return errors.New("matches nothing; add groups, transactional_ids or both")
	}
	for _, f := range applicationFields {
		if f.ofGroups && a.Groups == nil && f.get(a) != "" {
			return fmt.Errorf("has %s, which applies only to groups; add groups, or remove it", f.name)
		}
	}
	return nil
}

// checkPageAfter refuses a page_after that ends before the exporter can know whose transaction holds a
// partition. That takes a sweep to see the stall, transactions.look_up_after, and a sweep for the lookup.
// A third sweep may fail.
func (l *Loaded) checkPageAfter() (problems Problems) {
	const sweeps = 3
	least := l.config.Transactions.LookUpAfter + sweeps*l.config.Sweep.Interval
	for _, a := range l.config.applications.all {
		if a.PageAfter > 0 && a.PageAfter < least {
			p := l.problem(applicationsKey, fmt.Sprintf("entry %s has page_after %s, which is shorter than transactions.look_up_after plus three times sweep.interval; use at least %s",
				quote(a.Name), text.Duration(a.PageAfter), text.Duration(least)))
			p.Value = "" // the whole list
			problems = append(problems, p)
		}
	}
	return problems
}
