package scenario

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// check finds errors that span several lines: references to brokers that do not
// exist, and to numbered items that were never created. The error is a
// *SyntaxError.
func (s *Scenario) check() error {
	for _, t := range s.Topics {
		for _, letter := range t.Replicas {
			if err := s.checkBroker(letter); err != nil {
				return s.Mistake(s.LineOf("topic", t.Symbol), err)
			}
		}
	}
	for symbol, letter := range s.coordinators {
		if err := s.checkBroker(letter); err != nil {
			return s.Mistake(max(s.LineOf("id", symbol), s.LineOf("group", symbol)), err)
		}
	}
	for i, step := range s.Steps {
		if err := s.checkStep(step, s.Steps[:i]); err != nil {
			return s.Mistake(step.Line, err)
		}
	}
	return nil
}

// checkBroker verifies that the scenario has the named broker.
func (s *Scenario) checkBroker(name string) error {
	if int(name[0]-'A') < s.Brokers {
		return nil
	}
	return fmt.Errorf("unknown broker %s: the scenario has %d (up to %s); use the directive brokers %d", name, s.Brokers, letter(s.Brokers-1), name[0]-'A'+1)
}

func (s *Scenario) checkStep(step Step, before []Step) error {
	if step.verb == "" {
		return nil // another package's verb, which validates its own words
	}
	for _, word := range step.words {
		for part := range strings.SplitSeq(word, ",") {
			// A capital letter alone is always a broker.
			if !brokerLetter.MatchString(part) {
				continue
			}
			if err := s.checkBroker(part); err != nil {
				return err
			}
		}
	}
	switch step.verb {
	case "heal":
		return checkMade(step.words[1], "fault", before, func(earlier Step) bool { return earlier.verb == faultVerbName })
	case "wake":
		return checkMade(step.words[1], "paused instance", before, func(earlier Step) bool {
			return slices.ContainsFunc(earlier.words, func(word string) bool { return strings.HasPrefix(word, "pause=") })
		})
	case "tally":
		for _, word := range step.words {
			if topicSymbol.MatchString(word) && s.LineOf("topic", word) == 0 {
				return fmt.Errorf("topic %s is not declared; add the directive topic %s", word, word)
			}
		}
	}
	return nil
}

// checkMade checks that earlier steps created enough items for a numbered
// symbol such as F2. A repeated step may create more than one.
func checkMade(symbol, what string, before []Step, makes func(Step) bool) error {
	n, err := strconv.Atoi(symbol[1:])
	if err != nil {
		return err
	}
	made := 0
	for _, step := range before {
		if makes(step) {
			made++
			if step.Mode == Await || step.Mode == Hold {
				return nil
			}
		}
	}
	if n > made {
		return fmt.Errorf("unknown %s %s: earlier steps create %d", what, symbol, made)
	}
	return nil
}
