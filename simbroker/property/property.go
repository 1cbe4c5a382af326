// Package property defines Kafka 4.3's broker and topic properties: their names,
// types, defaults, valid values and update modes. It reads server.properties files. It
// resolves values in a broker's order of precedence: topic, dynamic broker, dynamic
// cluster-wide default, static, default. It reports each value's source and synonyms
// as DescribeConfigs does.
//
// Unknown properties are accepted, as in Kafka; Known identifies them. Many known
// properties, such as num.io.threads and log.dirs, have no effect in the simulator.
// They are still validated, stored and reported, so one file works for both a real and
// a simulated broker.
package property

import (
	"slices"
	"strings"
)

// Source is the level of configuration that a value came from (KIP-226).
type Source int8

// The sources, highest precedence first within a resource.
const (
	SourceTopic Source = iota + 1
	SourceDynamicBroker
	SourceDynamicDefaultBroker
	SourceStaticBroker
	SourceDefault
	SourceGroup
)

// Resource is a type of configurable resource.
type Resource int8

// The resources whose properties this package knows.
const (
	Broker Resource = iota + 1
	Topic
	Group
)

var index = map[Resource]map[string]*Definition{
	Broker: byName(brokerProperties),
	Topic:  byName(topicProperties),
	Group:  byName(groupProperties),
}

func byName(table []Definition) map[string]*Definition {
	m := make(map[string]*Definition, len(table))
	for i := range table {
		m[table[i].Name] = &table[i]
	}
	return m
}

// Lookup returns the definition of a resource's property.
func Lookup(r Resource, name string) (*Definition, bool) {
	d, ok := index[r][name]
	return d, ok
}

// Names lists the properties of a resource, sorted.
func Names(r Resource) []string {
	names := make([]string, 0, len(index[r]))
	for name := range index[r] {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Known reports whether Kafka has a broker property with this name. Names with
// a listener or plugin prefix count as known.
func Known(name string) bool {
	if _, ok := index[Broker][name]; ok {
		return true
	}
	if name == "super.users" || name == "allow.everyone.if.no.acl.found" {
		return true // of Kafka's own authorizer
	}
	prefixes := []string{"listener.name.", "sasl.", "ssl.", "remote.log.", "rsm.config.", "rlmm.config."}
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}
