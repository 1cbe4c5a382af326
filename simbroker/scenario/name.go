package scenario

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Name returns the real name of the topic, group, transactional ID or user with
// the given symbol (T1, G1, X1, U1). It returns an unknown symbol unchanged. It
// is intended for verbs in other packages.
func (p *Play) Name(symbol string) string {
	if userSymbol.MatchString(symbol) {
		return p.userName(symbol)
	}
	if name, known := p.names[symbol]; known {
		return name
	}
	if topicSymbol.MatchString(symbol) {
		return p.topicName(symbol)
	}
	return symbol
}

// Producer formats a producer ID and epoch in scenario syntax. A new producer
// ID receives the next symbol. It is intended for verbs in other packages.
func (p *Play) Producer(id int64, epoch int16) string { return p.renderProducer(id, epoch) }

// ProducerID returns the producer ID for a symbol such as P1.
func (p *Play) ProducerID(symbol string) (int64, error) { return p.symbols.producerID(symbol) }

// TransactionalID returns the symbol of a transactional ID, or the quoted ID if
// it does not belong to this scenario.
func (p *Play) TransactionalID(name string) string {
	if symbol := p.symbolOfName('X', name); symbol != "" {
		return symbol
	}
	return fmt.Sprintf("%q", name)
}

// InSymbols replaces the names of topics, groups and transactional IDs in text
// with their symbols.
func (p *Play) InSymbols(text string) string {
	for _, symbol := range slices.Backward(slices.Sorted(maps.Keys(p.names))) {
		text = strings.ReplaceAll(text, p.names[symbol], symbol)
	}
	prefix := p.topicName("")
	topics := regexp.MustCompile(regexp.QuoteMeta(prefix) + `t\d+`)
	return topics.ReplaceAllStringFunc(text, func(name string) string { return strings.ToUpper(strings.TrimPrefix(name, prefix)) })
}

// BrokerOf returns the letter that scenarios use for a node ID.
func (p *Play) BrokerOf(id int32) string {
	if slices.Contains(p.brokers, id) {
		return p.letterOf(id)
	}
	return fmt.Sprintf("broker %d", id)
}

// Partition resolves a reference such as T1-0, G1-log or X1-log. It fails if
// the symbol names no partition, or if the coordinator lookup for a group or
// transactional ID fails.
func (p *Play) Partition(ctx context.Context, symbol string) (topic string, partition int32, err error) {
	ref, err := parsePartition(symbol)
	if err != nil {
		return "", 0, err
	}
	log, err := p.locate(ctx, ref)
	return log.topic, log.partition, err
}
