package property

import (
	"bufio"
	"cmp"
	"os"
	"strings"
	"testing"
)

// kafkasOwn reports whether a property names something that a real broker loads
// and the simulator lacks, or depends on the node being a controller.
func kafkasOwn(r Resource, name string) bool {
	d, ok := Lookup(r, name)
	return ok && d.Type == Class || name == "controller.quorum.auto.join.enable"
}

// testdata/values.txt, written by test/conformance/java, holds the validation
// results of Kafka 4.3.1's classes: LogConfig.validate for topics,
// GroupConfig.validate for groups and KafkaConfig for broker startup.
func TestValidationMatchesKafka(t *testing.T) {
	compared := 0
	for _, v := range readVerdicts(t) {
		if len(v.settings) == 1 && kafkasOwn(v.resource, v.settings[0].Name) {
			continue
		}
		compared++
		if got := verdict(v.resource, v.settings); got != v.says {
			t.Errorf("%v %+v:\n  here  %s\n  Kafka %s", v.resource, v.settings, got, v.says)
		}
	}
	if compared < 20_000 {
		t.Errorf("%d sets of values compared", compared)
	}
}

// verdict returns this package's validation result for a resource with only
// these values.
func verdict(r Resource, settings []Setting) string {
	values := make(Values)
	for _, s := range settings {
		if err := CheckValue(r, s.Name, s.Value); err != nil {
			return err.Error()
		}
		values[s.Name] = strings.TrimSpace(s.Value)
	}
	var err error
	switch r {
	case Topic:
		err = NewConfig(nil).CheckTopic(values)
	case Group:
		err = NewConfig(nil).CheckGroup(values)
	default:
		err = NewConfig(values).Check()
	}
	if err != nil {
		return err.Error()
	}
	return "ok"
}

// kafkaResult is Kafka's validation result for some values.
type kafkaResult struct {
	resource Resource
	settings []Setting
	says     string
}

// readVerdicts reads testdata/values.txt. It holds the tested values, then each
// property's results with {} in place of the value, then the results for
// combinations of properties.
func readVerdicts(t *testing.T) []kafkaResult {
	t.Helper()
	f, err := os.Open("testdata/values.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var (
		all   []kafkaResult
		tried []string
		block []string
	)
	flush := func() {
		switch {
		case len(block) == 0:
		case block[0] == "values":
			tried = quoted(block[1])
		default:
			all = append(all, blockOf(block, tried)...)
		}
		block = nil
	}
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		if line := lines.Text(); strings.HasPrefix(line, "\t") {
			block = append(block, line[1:])
		} else {
			flush()
			block = []string{line}
		}
	}
	flush()
	if err := lines.Err(); err != nil {
		t.Fatal(err)
	}
	return all
}

func blockOf(block, tried []string) []kafkaResult {
	kind, name, single := strings.Cut(block[0], " ")
	resource := map[string]Resource{"broker": Broker, "topic": Topic, "group": Group}[kind]
	var all []kafkaResult
	recorded := make(map[string]bool)
	others := ""
	for _, line := range block[1:] {
		text, values, _ := strings.Cut(line, "\t")
		switch {
		case !single:
			v := kafkaResult{resource: resource, says: text}
			for pair := range strings.FieldsSeq(values) {
				name, value, _ := strings.Cut(pair, "=")
				v.settings = append(v.settings, Setting{Name: name, Value: value})
			}
			all = append(all, v)
		case values == "the others":
			others = text
		default:
			for _, value := range quoted(values) {
				recorded[value] = true
				all = append(all, kafkaResult{resource, []Setting{{Name: name, Value: value}}, strings.ReplaceAll(text, "{}", value)})
			}
		}
	}
	if single {
		for _, value := range tried {
			if !recorded[value] {
				all = append(all, kafkaResult{resource, []Setting{{Name: name, Value: value}}, strings.ReplaceAll(cmp.Or(others, "nothing"), "{}", value)})
			}
		}
	}
	return all
}

// quoted splits "a" "b c".
func quoted(s string) []string {
	return strings.Split(strings.TrimSuffix(strings.TrimPrefix(s, `"`), `"`), `" "`)
}
