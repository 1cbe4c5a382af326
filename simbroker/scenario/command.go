package scenario

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Action runs a command and returns its output. An error means that the command
// is invalid and ends the scenario. An error that wraps ErrNoAnswer is instead
// treated as ordinary output.
type Action func(ctx context.Context, p *Play) (string, error)

// Verb is a command of the language.
type Verb struct {
	// Name is the first word of the command.
	Name string
	// Usage is the command's syntax. Doc describes its effect and output.
	Usage, Doc string
	// Parse parses the words after the first.
	Parse func(words []string) (Action, error)

	own bool // of this package
}

// A command begins with a verb, a batch, or the partition that it inspects.
const (
	batchVerb     = "BATCH"
	partitionVerb = "PARTITION"
)

// arguments are the words after a verb: options (NAME=VALUE), clauses (a word
// and the one after it, such as "at B"), and the rest by position.
type arguments struct {
	position []string
	named    map[string]string
}

// arity is how many positional words a verb takes. A negative maximum means no
// limit.
type arity struct{ minimum, maximum int }

func exactly(n int) arity { return arity{n, n} }
func atLeast(n int) arity { return arity{n, -1} }

// parseArguments sorts words, and checks the number of positional ones. known
// lists the options and clauses that the verb has; a clause is written with a
// trailing space.
func parseArguments(words []string, want arity, known ...string) (arguments, error) {
	a := arguments{named: map[string]string{}}
	for i := 0; i < len(words); i++ {
		word := words[i]
		if key, value, ok := strings.Cut(word, "="); ok && !strings.ContainsAny(key, "({") {
			if !slices.Contains(known, key) {
				return a, fmt.Errorf("unknown option %s", key)
			}
			a.named[key] = value
			continue
		}
		if slices.Contains(known, word+" ") {
			if i+1 == len(words) {
				return a, fmt.Errorf("%s requires a value", word)
			}
			if word == "at" && !brokerLetter.MatchString(words[i+1]) {
				return a, fmt.Errorf("invalid broker %s; expected A, B, …", words[i+1])
			}
			a.named[word] = words[i+1]
			i++
			continue
		}
		a.position = append(a.position, word)
	}
	if n := len(a.position); n < want.minimum || want.maximum >= 0 && n > want.maximum {
		return a, fmt.Errorf("wrong number of arguments: expected %d, got %d", want.minimum, n)
	}
	return a, nil
}

const versionOption = "version"

// versionSuffix is the version that a command's first word can end with.
var versionSuffix = regexp.MustCompile(`^(.*)/v(\d+)$`)

func versionOf(args arguments) (int16, error) {
	value, given := args.named[versionOption]
	if !given {
		return -1, nil
	}
	v, err := strconv.ParseInt(value, 10, 16)
	return int16(v), err
}
