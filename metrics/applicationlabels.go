package metrics

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// The limits on the applications that have counters and histograms of their own. They affect only these
// statistics. Every application keeps its own alerts and its usual duration.
const (
	// maxApplications limits the undeclared applications. The configuration limits the declared ones.
	maxApplications = 200
	// lastingMinutes is in how many minutes a name must have had records to count as lasting. An ID that is
	// made for one transaction has two such minutes at most: those of its start and its end.
	lastingMinutes = 5
	// maxOnTrial limits the names that get a label at their first record, and have not lasted yet. It
	// covers a deployment of several applications, and costs about 1,500 series if random IDs take it all.
	maxOnTrial = 25
	// leastIdle is how long a name must have had no record to lose its label. It is four times Kafka's default
	// limit on a transaction, and lets each label move only once an hour.
	leastIdle = time.Hour
	// maxWaiting limits the names without a label whose records are remembered, to about 1 MiB.
	maxWaiting = 10_000
	// labelRetention is how long a name is remembered after a view last had it. It is longer than any
	// transactions.census_interval.
	labelRetention = 48 * time.Hour

	// otherApplication stands for the rest, as it does for IDs that match no pattern.
	otherApplication = identity.Unnamed
)

// nameUse is what the views have shown of an undeclared application.
type nameUse struct {
	name    string
	seen    time.Time // in the log or in the count of IDs
	active  time.Time // the start of its last minute with a record
	minutes int       // with a record
	onTrial bool
}

func (u *nameUse) lasts() bool { return u.minutes >= lastingMinutes }

func longestIdleFirst(a, b *nameUse) int {
	return cmp.Or(a.active.Compare(b.active), strings.Compare(a.name, b.name))
}

// applicationLabels maps any number of applications to a bounded set of label values. It tells random IDs from
// applications by how long they are used, because any name can look random. It is safe for concurrent use.
type applicationLabels struct {
	mu                sync.Mutex
	labelled, waiting map[string]*nameUse
}

func newApplicationLabels() *applicationLabels {
	return &applicationLabels{labelled: make(map[string]*nameUse), waiting: make(map[string]*nameUse)}
}

func alwaysHasLabel(name string, view *lag.View) bool {
	return name == otherApplication || view.Application(name) != nil
}

// of returns the name itself if it has a label, and otherwise otherApplication.
func (a *applicationLabels) of(name string, view *lag.View) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.labelled[name] != nil || alwaysHasLabel(name, view) {
		return name
	}
	return otherApplication
}

// assign decides which names have labels in a view. It returns those that have lost theirs to another name.
func (a *applicationLabels) assign(view *lag.View) (displaced []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.labelled, func(name string, u *nameUse) bool {
		return view.Ended.Sub(u.seen) > labelRetention || alwaysHasLabel(name, view)
	})
	maps.DeleteFunc(a.waiting, func(_ string, u *nameUse) bool { return view.Ended.Sub(u.seen) > labelRetention })
	if len(a.labelled) == 0 { // at a start, the busy applications must not wait
		a.admitCounted(view)
	}
	displaced = a.admitActive(a.observeLog(view), view.Ended)
	a.admitCounted(view)
	if excess := len(a.waiting) - maxWaiting; excess > 0 {
		for _, u := range slices.SortedFunc(maps.Values(a.waiting), longestIdleFirst)[:excess] {
			delete(a.waiting, u.name)
		}
	}
	return displaced
}

// admitCounted gives free labels to the names that only the count of IDs has shown. They have no histograms.
func (a *applicationLabels) admitCounted(view *lag.View) {
	counts, _ := view.TransactionalIDs.Get()
	for _, c := range counts {
		if u := a.labelled[c.Application]; u != nil {
			u.seen = view.Ended
		} else if len(a.labelled) < maxApplications && a.waiting[c.Application] == nil && !alwaysHasLabel(c.Application, view) {
			name := strings.Clone(c.Application) // the name is a part of its ID
			a.labelled[name] = &nameUse{name: name, seen: view.Ended}
		}
	}
}

// observeLog records which names have records, and returns those of them that have no label.
func (a *applicationLabels) observeLog(view *lag.View) (candidates []*nameUse) {
	if view.TransactionLog == nil {
		return nil
	}
	for _, name := range view.TransactionLog.Applications {
		if alwaysHasLabel(name, view) {
			continue
		}
		u := a.labelled[name]
		if u == nil {
			if u = a.waiting[name]; u == nil {
				u = &nameUse{name: strings.Clone(name)}
				a.waiting[u.name] = u
			}
			candidates = append(candidates, u)
		}
		u.seen = view.Ended
		if minute := view.Ended.Truncate(time.Minute); minute.After(u.active) {
			u.active = minute
			u.minutes++
		}
	}
	return candidates
}

// admitActive gives labels to candidates, first to those that have lasted longest. If no label is free, a
// lasting name takes that of the name that has been idle longest.
func (a *applicationLabels) admitActive(candidates []*nameUse, now time.Time) (displaced []string) {
	var idle []*nameUse
	onTrial := 0
	for _, u := range a.labelled {
		if u.onTrial && !u.lasts() {
			onTrial++
		}
		if now.Sub(u.active) > leastIdle {
			idle = append(idle, u)
		}
	}
	slices.SortFunc(idle, longestIdleFirst)
	slices.SortStableFunc(candidates, func(a, b *nameUse) int { return b.minutes - a.minutes })
	for _, u := range candidates {
		switch isFree := len(a.labelled) < maxApplications; {
		case isFree && u.lasts():
		case isFree && onTrial < maxOnTrial:
			u.onTrial = true
			onTrial++
		case u.lasts() && len(idle) > 0:
			displaced = append(displaced, idle[0].name)
			delete(a.labelled, idle[0].name)
			idle = idle[1:]
		default:
			return displaced
		}
		delete(a.waiting, u.name)
		a.labelled[u.name] = u
	}
	return displaced
}
