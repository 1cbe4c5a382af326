package scenario

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Injector is an optional interface of a Cluster's Faults. It injects faults
// into requests, transaction markers and fetches. A real Kafka cluster does not
// implement it.
type Injector interface {
	// Inject installs a fault until withdraw is called. The document is JSON, as
	// accepted by the control API of "lso-exporter sim"
	// (docs/simulator/overview.md).
	Inject(ctx context.Context, document []byte) (withdraw func(context.Context) error, err error)
}

func injectVerbs() []Verb {
	return []Verb{
		{
			Name:  "fault",
			Usage: "fault KIND [PARTITION…|TOPIC|ID] [apis=API,…] [error=NAME] [times=N] [delay=DURATION] [unaware=DURATION] [loading=DURATION] [bytes=N] [every=DURATION] [by=DURATION] [at BROKER]",
			Doc:   "Injects a simulator fault (docs/simulator/overview.md) until the scenario ends. Prints its symbol, such as F1.",
			Parse: parseFault,
		},
		{
			Name:  "heal",
			Usage: "heal FAULT",
			Doc:   "Removes a fault.",
			Parse: parseHeal,
		},
	}
}

// faultVerbName is the verb that requires an Injector.
const faultVerbName = "fault"

// faultOrder is a fault command.
type faultOrder struct {
	document map[string]any // without the broker and targets
	targets  []string
	at       string // a broker, or empty
}

func parseFaultOrder(words []string) (o faultOrder, err error) {
	args, err := parseArguments(words, atLeast(1), "at ", "apis", "error", "times", "delay", "unaware", "loading", "bytes", "every", "by")
	if err != nil {
		return o, err
	}
	o = faultOrder{map[string]any{"fault": args.position[0]}, args.position[1:], args.named["at"]}
	for _, name := range []string{"error", "delay", "unaware", "loading", "every", "by"} {
		if value, ok := args.named[name]; ok {
			o.document[name] = value
		}
	}
	if apis, ok := args.named["apis"]; ok {
		o.document["apis"] = strings.Split(apis, ",")
	}
	for _, name := range []string{"times", "bytes"} {
		if value, ok := args.named[name]; ok {
			if o.document[name], err = strconv.Atoi(value); err != nil {
				return o, fmt.Errorf("%s requires a number", name)
			}
		}
	}
	for _, target := range o.targets {
		if !idSymbol.MatchString(target) && !topicSymbol.MatchString(target) && !partitionWord.MatchString(target) {
			return o, fmt.Errorf("%s is not a partition, topic or transactional ID", target)
		}
	}
	return o, nil
}

// sketch returns the document without a cluster.
func (o faultOrder) sketch() map[string]any {
	document := maps.Clone(o.document)
	if o.at != "" {
		document["broker"] = o.at[0] - 'A' + 1
	}
	var partitions []int
	for _, target := range o.targets {
		symbol, rest := partitionRef(target).split()
		switch {
		case idSymbol.MatchString(target):
			document["transactional_id"] = target
		case topicSymbol.MatchString(target):
			document["topic"] = target
		case symbol[0] == 'G':
			document["topic"], partitions = kafka.ConsumerOffsetsTopic, append(partitions, 0)
		case symbol[0] == 'X':
			document["topic"], partitions = kafka.TransactionStateTopic, append(partitions, 0)
		default:
			n, _ := strconv.Atoi(rest) // its form was checked
			document["topic"], partitions = symbol, append(partitions, n)
		}
	}
	if partitions != nil {
		document["partitions"] = partitions
	}
	return document
}

func parseFault(words []string) (Action, error) {
	order, err := parseFaultOrder(words)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, p *Play) (string, error) {
		document := maps.Clone(order.document)
		if order.at != "" {
			if document["broker"], err = p.broker(order.at); err != nil {
				return "", err
			}
		}
		if err := p.aim(ctx, document, order.targets); err != nil {
			return "", err
		}
		return p.inject(ctx, document)
	}, nil
}

// aim adds the fault's target to the document: partitions of one topic, a
// topic, or an ID.
func (p *Play) aim(ctx context.Context, document map[string]any, targets []string) error {
	var partitions []int32
	for _, target := range targets {
		switch {
		case idSymbol.MatchString(target):
			name, err := p.name(ctx, target)
			if err != nil {
				return err
			}
			document["transactional_id"] = name
		case topicSymbol.MatchString(target):
			document["topic"] = p.topicName(target)
		default:
			ref, err := parsePartition(target)
			if err != nil {
				return err
			}
			log, err := p.locate(ctx, ref)
			if err != nil {
				return err
			}
			if topic, given := document["topic"]; given && topic != log.topic {
				return fmt.Errorf("all partitions of a fault must belong to one topic")
			}
			document["topic"] = log.topic
			partitions = append(partitions, log.partition)
		}
	}
	if partitions != nil {
		document["partitions"] = partitions
	}
	return nil
}

func (p *Play) inject(ctx context.Context, document map[string]any) (string, error) {
	content, err := json.Marshal(document)
	if err != nil {
		return "", err
	}
	i, ok := facet[Injector](p.cluster)
	if !ok {
		return "", fmt.Errorf("%w: faults", ErrNotOffered)
	}
	withdraw, err := i.Inject(ctx, content)
	if err != nil {
		return "", err
	}
	p.injected = append(p.injected, withdraw)
	return fmt.Sprintf("F%d", len(p.injected)), nil
}

func parseHeal(words []string) (Action, error) {
	if len(words) != 1 {
		return nil, fmt.Errorf("heal requires a fault symbol such as F1")
	}
	number, isSymbol := strings.CutPrefix(words[0], "F")
	n, err := strconv.Atoi(number)
	if !isSymbol || err != nil || n < 1 {
		return nil, fmt.Errorf("invalid fault %s", words[0])
	}
	return func(ctx context.Context, p *Play) (string, error) {
		if n > len(p.injected) || p.injected[n-1] == nil {
			return "", fmt.Errorf("fault F%d is not installed", n)
		}
		withdraw := p.injected[n-1]
		p.injected[n-1] = nil
		return "", withdraw(ctx)
	}, nil
}

// healAll removes the faults that are still installed.
func (p *Play) healAll(ctx context.Context) []error {
	var errs []error
	for _, withdraw := range p.injected {
		if withdraw != nil {
			errs = append(errs, withdraw(ctx))
		}
	}
	p.injected = nil
	return errs
}
