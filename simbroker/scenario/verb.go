package scenario

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Verbs lists the commands of this package in the order of the documentation.
func Verbs() []Verb {
	return slices.Concat(produceVerbs(), transactionVerbs(), markerVerbs(), partitionVerbs(),
		fetchVerbs(), groupVerbs(), memberVerbs(), heartbeatVerbs(), sharingVerbs(), describeVerbs(), lookupVerbs(), adminVerbs(), aclVerbs(), faultVerbs(), injectVerbs(), applicationVerbs())
}

func verbTable(extra []Verb) map[string]Verb {
	table := map[string]Verb{}
	for _, v := range Verbs() {
		v.own = true
		table[v.Name] = v
	}
	for _, v := range extra {
		v.own = false
		table[v.Name] = v
	}
	return table
}

// batchWord is how batches begin.
var batchWord = regexp.MustCompile(`^([TINCA]\(|empty$|empty/v)`)

// compiled is a parsed command.
type compiled struct {
	action Action
	words  []string    // without the user prefix
	needs  Requirement // the API in the version that the command names, if it does
	verb   string      // its name; "" of a verb of another package
}

var errUnknownCommand = errors.New("unknown command")

// plainWord matches words such as heal and EndTxn.
var plainWord = regexp.MustCompile(`^(?:[A-Z]?[a-z]{1,12}[-_]?){1,4}$`)

// unknownCommand quotes only a plain word, because a file that was passed by
// accident may hold secrets.
func unknownCommand(name string) error {
	if plainWord.MatchString(name) && len(name) <= 24 {
		return fmt.Errorf("%w %s; see docs/simulator/scenarios.md", errUnknownCommand, name)
	}
	return fmt.Errorf("%w; check that this file is a scenario (docs/simulator/scenarios.md)", errUnknownCommand)
}

func compile(words []string, verbs map[string]Verb) (compiled, error) {
	first := words[0]
	if first == asUser {
		return compileAs(words, verbs)
	}
	c := compiled{words: words}
	name, version := first, ""
	if m := versionSuffix.FindStringSubmatch(first); m != nil {
		name, version = m[1], m[2]
	}
	rest := words[1:]
	switch {
	case batchWord.MatchString(first):
		c.verb, rest = batchVerb, words
	case partitionWord.MatchString(first):
		c.verb, rest = partitionVerb, words
	case name == batchVerb || name == partitionVerb:
		return c, unknownCommand(name)
	default:
		c.verb = name
		if version != "" {
			rest = append([]string{versionOption + "=" + version}, rest...)
		}
	}
	verb, known := verbs[c.verb]
	if !known {
		return c, unknownCommand(name)
	}
	if !verb.own {
		c.verb = ""
	}
	err := c.need(version)
	if err == nil {
		c.action, err = verb.Parse(rest)
	}
	if err != nil {
		return c, fmt.Errorf("%w; usage: %s", err, verb.Usage)
	}
	return c, nil
}

// need records the API version that the command requires, which must exist.
func (c *compiled) need(version string) error {
	api := c.verb
	if api == batchVerb {
		api = "Produce"
	}
	key := apiKey(api)
	if key < 0 || version == "" {
		return nil
	}
	highest := kmsg.RequestForKey(key).MaxVersion()
	n, err := strconv.ParseInt(version, 10, 16)
	if err != nil || int16(n) > highest {
		return fmt.Errorf("%s has no version %s; expected 0 to %d", api, version, highest)
	}
	c.needs = Requirement{api, int16(n)}
	return nil
}

// asUser is the word before a user's command.
const asUser = "as"

// compileAs parses a command of the form "as U1 COMMAND". Leader and
// coordinator lookups do not run as that user.
func compileAs(words []string, verbs map[string]Verb) (compiled, error) {
	if len(words) < 3 || !userSymbol.MatchString(words[1]) {
		return compiled{}, fmt.Errorf("as requires a user such as U1 and a command")
	}
	c, err := compile(words[2:], verbs)
	if err != nil {
		return c, err
	}
	action := c.action
	c.action = func(ctx context.Context, p *Play) (string, error) {
		p.user = p.userName(words[1])
		defer func() { p.user = "" }()
		return action(ctx, p)
	}
	return c, nil
}
