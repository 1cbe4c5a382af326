package property

import (
	"fmt"
	"math"
	"strings"
)

// Type is the data type of a property.
type Type int8

// The types of ConfigDef.Type.
const (
	Boolean Type = iota + 1
	String
	Int
	Short
	Long
	Double
	List
	Class
	Password
)

// String names the type in lower case, for messages.
func (t Type) String() string {
	return [...]string{"unknown", "boolean", "string", "int", "short", "long", "double", "list", "class", "password"}[t]
}

// Update is a broker property's dynamic update mode (KIP-226). Topic properties
// can always be updated.
type Update int8

// The update modes, as Kafka's documentation names them.
const (
	ReadOnly Update = iota
	PerBroker
	ClusterWide
)

// Definition is Kafka's definition of one property.
type Definition struct {
	Name string
	Type Type
	// Default is the value used if the property is not set. It is ignored if Null
	// is set.
	Default string
	// Null means that the property has no default value.
	Null bool
	// Update is the update mode of a broker property. It is unused for topics.
	Update Update
	// Range limits a number. The zero Range is unlimited.
	Range Range
	// Values lists the valid values, or the valid elements of a list. Empty means
	// any.
	Values []string
	// Inherits lists, in order of precedence, the broker properties that a topic
	// or group property falls back to, or the synonyms of a broker property.
	Inherits []string
	// Internal properties take effect but are described only if they are set.
	Internal bool

	anyCase       bool // Values are case-insensitive
	notEmpty      bool // a list must have an element
	emptyElements bool // a list may have empty ones
	// check, if not nil, is an additional validation of the trimmed value.
	check func(d *Definition, text string) *ValueError
}

// Range is an inclusive range of valid numbers.
type Range struct {
	Low, High float64
	bounded   bool
}

func atLeast(low float64) Range { return Range{Low: low, High: math.Inf(1), bounded: true} }

func between(low, high float64) Range { return Range{Low: low, High: high, bounded: true} }

// String returns a phrase for messages such as "must be at least 1".
func (r Range) String() string {
	switch {
	case !r.bounded:
		return "any number"
	case math.IsInf(r.High, 1):
		return "at least " + bound(r.Low)
	}
	return "between " + bound(r.Low) + " and " + bound(r.High)
}

// Documentation describes the valid values and, for a broker property, the
// update mode: "A long, at least 0. It can be changed cluster-wide while
// brokers run."
func (d *Definition) Documentation() string {
	text := "A " + d.Type.String()
	if d.Type == Int {
		text = "An int"
	}
	switch {
	case len(d.Values) > 0:
		text += ": " + strings.Join(d.Values, ", ")
	case d.Range.bounded:
		text += ", " + d.Range.String()
	}
	return text + "." + map[Update]string{
		PerBroker:   " It can be changed for a broker or cluster-wide while brokers run.",
		ClusterWide: " It can be changed cluster-wide while brokers run.",
	}[d.Update]
}

// Sensitive reports whether a value must never be shown.
func (d *Definition) Sensitive() bool { return d.Type == Password }

// ValueError describes an invalid property value and how to fix it.
type ValueError struct {
	Name   string
	Value  string // as Kafka shows it: a parsed number or list element, or the original text
	Reason string // Kafka's description of the problem
	Remedy string // how to fix it

	whole bool // Reason is Kafka's entire message
}

// Error uses the wording of Kafka's ConfigException.
func (e *ValueError) Error() string {
	if e.whole {
		return e.Reason
	}
	return fmt.Sprintf("Invalid value %s for configuration %s: %s", e.Value, e.Name, e.Reason)
}

// bad returns the error for a value, as Kafka shows it.
func (d *Definition) bad(value, reason, remedy string) *ValueError {
	return &ValueError{Name: d.Name, Value: value, Reason: reason, Remedy: remedy}
}

// refuse returns an error whose reason is Kafka's entire message.
func (d *Definition) refuse(value, reason, remedy string) *ValueError {
	return &ValueError{Name: d.Name, Value: value, Reason: reason, Remedy: remedy, whole: true}
}
