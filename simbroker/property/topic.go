package property

import "time"

// Inherited is the effective configuration of a topic or group on one broker:
// its overrides, with the broker's values as defaults.
type Inherited struct {
	resource Resource
	broker   *Config
	own      Values
	source   Source // of own values
}

// Topic returns the configuration of a topic with the given overrides.
func (c *Config) Topic(own Values) Inherited { return Inherited{Topic, c, own, SourceTopic} }

// Group returns the configuration of a group with the given overrides.
func (c *Config) Group(own Values) Inherited { return Inherited{Group, c, own, SourceGroup} }

// Int returns an integer property; see Config.Int.
func (t Inherited) Int(name string) int64 { return parseInt(name, t.String(name)) }

// Duration returns a property given in milliseconds; see Config.Duration.
func (t Inherited) Duration(name string) time.Duration { return duration(t.Int(name)) }

// Float returns a floating-point property.
func (t Inherited) Float(name string) float64 { return parseFloat(name, t.String(name)) }

// Bool returns a boolean property.
func (t Inherited) Bool(name string) bool { return parseBool(name, t.String(name)) }

// List returns a list property, split at commas.
func (t Inherited) List(name string) []string { return split(t.String(name)) }

// String returns any property as text; empty when it has no value.
func (t Inherited) String(name string) string {
	d, ok := index[t.resource][name]
	if !ok {
		panic("unknown topic or group property " + name)
	}
	v, _ := t.value(d)
	return v
}

// value returns the effective value and its source.
func (t Inherited) value(d *Definition) (string, Source) {
	if v, ok := t.own[d.Name]; ok {
		return v, t.source
	}
	for _, name := range d.Inherits {
		if v, source, ok := t.broker.set(name); ok {
			return milliseconds(name, v), source
		}
	}
	return d.Default, SourceDefault
}

// Describe lists the named properties, or all if names is nil, ordered by name.
// It omits unknown properties.
func (t Inherited) Describe(names []string) []Entry {
	if names == nil {
		names = Names(t.resource)
	}
	entries := make([]Entry, 0, len(names))
	for _, name := range names {
		d, ok := index[t.resource][name]
		if !ok || d.Internal {
			continue
		}
		e := Entry{Name: name, Type: d.Type}
		e.Value, e.Source = t.value(d)
		e.Null = d.Null && e.Source == SourceDefault
		if v, ok := t.own[name]; ok {
			e.Synonyms = append(e.Synonyms, Synonym{Name: name, Value: v, Source: t.source})
		}
		switch {
		case len(d.Inherits) > 0:
			e.Synonyms = append(e.Synonyms, t.broker.synonyms(d.Inherits)...)
		case t.resource == Group:
			// Kafka omits the default of a topic property that has no broker
			// equivalent.
			e.Synonyms = append(e.Synonyms, Synonym{Name: name, Value: d.Default, Source: SourceDefault})
		}
		entries = append(entries, e)
	}
	return entries
}
