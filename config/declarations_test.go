package config

import (
	"fmt"
	"regexp"
	"testing"
	"testing/synctest"
	"time"
)

// counted is an entry that counts how often it is tried.
type counted struct {
	names *regexp.Regexp
	tries *int
}

func (c counted) pattern() *regexp.Regexp {
	*c.tries++
	return c.names
}

func TestANameIsMatchedOnceWhileItIsInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tries := 0
		list := Declare(counted{regexp.MustCompile(`^[aA].*`), &tries}, counted{regexp.MustCompile(`.*b$`), &tries}) // without a prefix
		tries = 0
		const sweeps, interval = 1000, 10 * time.Second
		for sweep := range sweeps {
			for name, want := range map[string]int{"ab": 0, "b": 1, "c": -1, fmt.Sprint("test-", sweep): -1} {
				if got := list.Index(name); got != want {
					t.Fatalf("sweep %d: entry %d applies to %s, want %d", sweep, got, name, want)
				}
			}
			time.Sleep(interval)
		}
		const lasting = 3
		if want := len(list.entries) * (lasting + sweeps); tries != want {
			t.Errorf("%d patterns were tried, want %d", tries, want)
		}
		if kept, most := len(list.matches.present)+len(list.matches.previous), lasting+2*int(matchRetention/interval); kept > most {
			t.Errorf("%d names are kept, want at most %d", kept, most)
		}
	})
}

func TestAFloodOfNamesIsNotKept(t *testing.T) {
	list := Declare(Cadence{Names: regexp.MustCompile(`^a`)})
	for n := range 3 * maxMatched {
		list.Index(fmt.Sprint(n))
	}
	if kept := len(list.matches.present) + len(list.matches.previous); kept > 2*maxMatched {
		t.Errorf("%d names are kept", kept)
	}
}

func TestAnEmptyListAppliesToNoName(t *testing.T) {
	if got := (Declarations[Cadence]{}).Index("a"); got != -1 {
		t.Errorf("entry %d applies", got)
	}
}
