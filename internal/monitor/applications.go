package monitor

import (
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
)

const (
	// maxApplications limits the distinct application names, because they are label values.
	maxApplications = 200

	// nameRetention is how long an unused name counts towards maxApplications. It is longer
	// than any transactions.census_interval.
	nameRetention = 48 * time.Hour
)

// applicationNames maps unbounded transactional IDs to a bounded set of names. It is safe
// for concurrent use.
type applicationNames struct {
	match func(id string) string

	mu     sync.Mutex
	used   map[string]*time.Time // when each name was last used
	pruned time.Time
}

func newApplicationNames(match func(id string) string) *applicationNames {
	return &applicationNames{match: match, used: make(map[string]*time.Time)}
}

// of returns the application of an ID, or config.OtherApplication beyond the limit.
func (a *applicationNames) of(id string) string {
	name := a.match(id)
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now()
	if now.Sub(a.pruned) > time.Hour {
		maps.DeleteFunc(a.used, func(_ string, used *time.Time) bool { return now.Sub(*used) > nameRetention })
		a.pruned = now
	}
	switch used := a.used[name]; {
	case used != nil:
		*used = now
	case len(a.used) >= maxApplications:
		return config.OtherApplication
	default:
		a.used[strings.Clone(name)] = new(now)
	}
	return name
}
