package scenario

import (
	"encoding/json"
	"regexp"
	"slices"
)

var userWord = regexp.MustCompile(`\bU\d+\b`)

// users lists the users that the scenario names.
func (s *Scenario) users() []string { return s.named(userWord) }

var coordinatedWord = regexp.MustCompile(`\b[XG]\d+\b`)

// coordinatedNames lists the transactional IDs and groups that the scenario names.
func (s *Scenario) coordinatedNames() []string { return s.named(coordinatedWord) }

// named lists the symbols of a kind that commands name, each once.
func (s *Scenario) named(kind *regexp.Regexp) []string {
	var symbols []string
	for _, step := range s.Steps {
		symbols = append(symbols, kind.FindAllString(step.Command, -1)...)
	}
	slices.Sort(symbols)
	return slices.Compact(symbols)
}

// FaultStep is a step that installs a fault.
type FaultStep struct {
	Line int
	// Document is the fault in the format that an Injector accepts, but
	// unresolved: names are symbols, and brokers have the IDs 1, 2 and so on.
	Document []byte
}

// Faults lists the steps that install faults, so that a caller can validate
// them.
func (s *Scenario) Faults() []FaultStep {
	var faults []FaultStep
	for _, step := range s.Steps {
		if step.verb != faultVerbName {
			continue
		}
		order, err := parseFaultOrder(step.words[1:])
		if err == nil {
			var content []byte
			if content, err = json.Marshal(order.sketch()); err == nil {
				faults = append(faults, FaultStep{step.Line, content})
			}
		}
	}
	return faults
}

// DisturbsBrokers reports whether any step acts on a broker's process.
func (s *Scenario) DisturbsBrokers() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool {
		return slices.Contains([]string{"pause", "resume", "kill", "stop", "start"}, step.verb)
	})
}
