package metrics

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/random"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// The limits on the applications that have counters and histograms of their own. They affect only these
// statistics. Every application keeps its own alerts and its usual duration.
const (
	// maxApplications limits the undeclared applications. The configuration limits the declared ones.
	maxApplications = 200
	// maxRandomNames limits those whose names look random. It leaves room for some jobs with a fixed UUID.
	maxRandomNames = 25
	// familyShare is how many labels a family can take for each one that it leaves free. One family can thus have 150,
	// which suits a fleet whose names share a prefix.
	familyShare = 3

	// otherApplication stands for the rest, as it does for IDs that match no pattern.
	otherApplication = identity.Unnamed
	// labelRetention is how long an unused name keeps its label. It is longer than any
	// transactions.census_interval.
	labelRetention = 48 * time.Hour
)

// A family is the names that one generator may have made, if no pattern removes the random part of its IDs.
// Such names have the same first word, or else the same length. Only one field is set.
type family struct {
	firstWord string
	length    int
}

func nameFamilies(name string) [2]family {
	firstWord := name
	if end := strings.IndexFunc(name, separatesWords); end > 0 {
		firstWord = name[:end]
	}
	return [2]family{{firstWord: firstWord}, {length: len(name)}}
}

func separatesWords(r rune) bool { return strings.ContainsRune("-._:/ ", r) }

func hasRandomWord(name string) bool {
	return slices.ContainsFunc(strings.FieldsFunc(name, separatesWords), random.Looks)
}

// applicationLabels maps any number of applications to a bounded set of label values. It is safe
// for concurrent use.
type applicationLabels struct {
	mu   sync.Mutex
	used map[string]time.Time // when each name was last used

	// These count the names of used.
	families    map[family]int
	randomNames int
}

func newApplicationLabels() *applicationLabels {
	return &applicationLabels{used: make(map[string]time.Time), families: make(map[family]int)}
}

// of returns the name itself, or otherApplication beyond a limit.
func (a *applicationLabels) of(name string, view *lag.View) string {
	if name == otherApplication || view.Application(name) != nil {
		return name
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	last, known := a.used[name]
	if !known && !a.hasRoomFor(name) {
		return otherApplication
	}
	if !known || !last.Equal(view.Ended) {
		kept := strings.Clone(name) // the name is a part of its ID
		a.used[kept] = view.Ended
		if !known {
			a.count(kept, 1)
		}
	}
	return name
}

func (a *applicationLabels) hasRoomFor(name string) bool {
	free := maxApplications - len(a.used)
	for _, f := range nameFamilies(name) {
		if a.families[f] >= familyShare*free {
			return false
		}
	}
	return a.randomNames < maxRandomNames || !hasRandomWord(name)
}

func (a *applicationLabels) count(name string, change int) {
	for _, f := range nameFamilies(name) {
		if a.families[f] += change; a.families[f] == 0 {
			delete(a.families, f)
		}
	}
	if hasRandomWord(name) {
		a.randomNames += change
	}
}

// expire frees the names that are no longer used.
func (a *applicationLabels) expire(now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for name, used := range a.used {
		if now.Sub(used) > labelRetention {
			delete(a.used, name)
			a.count(name, -1)
		}
	}
}
