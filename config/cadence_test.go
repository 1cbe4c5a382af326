package config

import (
	"strings"
	"testing"
	"time"
)

func TestFirstMatchingCadenceApplies(t *testing.T) {
	var entries []Cadence
	for _, text := range []string{"flink-slow 10m", " flink-.*\t30s ", "Sink: orders  5m"} {
		c, err := parseCadence(text)
		if err != nil {
			t.Fatal(err)
		}
		entries = append(entries, c)
	}
	list := Cadences{Declare(entries...)}
	for name, want := range map[string]time.Duration{
		"flink-slow": 10 * time.Minute, "flink-slower": 30 * time.Second, "Sink: orders": 5 * time.Minute, "my-flink-slow": 0,
	} {
		if got := list.Of(name); got != want {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}

func TestInvalidCadence(t *testing.T) {
	for text, want := range map[string]string{
		"10m": "needs a regular expression", "flink 10": "must end with a duration", "flink 0s": "from 1s", "( 10m": "regular expression",
	} {
		if _, err := parseCadence(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}
