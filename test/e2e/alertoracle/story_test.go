package alertoracle

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

var longStories = flag.Bool("long-stories", false, "also run the stories of daily life, and those of more than two hours, and repeat those of sidecars with fewer series")

// story is a workload, and the notifications that on-call wants for each subject in it.
type story struct {
	name          string
	length        time.Duration
	scrape        time.Duration // scrapeInterval by default
	cluster       layout
	settings      []string           // of the rules and all exporters
	exporters     [][]string         // the further settings of each sidecar; by default, there is one standalone exporter
	instances     [][]string         // the same for several standalone exporters, such as replicas or shards
	laterSettings []string           // the further settings of the exporters that replace the first ones
	rules         []byte             // instead of those for the settings
	ownRules      string             // an operator's rule file, beside those for the settings
	foreign       map[string]float64 // constant series that are not the exporter's
	describeOnly  bool               // the exporter has only Describe ACLs
	setup         func(*world)
	wanted        map[string]wanted // by a pattern for the subject
	sameWith      []string          // settings that must change no alert; see variants

	// paged and says are checked without Prometheus too, unless paged is nil. paged has every subject with
	// a page that is no deadline, and the time by which that page is due.
	paged map[string]time.Duration
	// says has parts of the text of a subject's first page. A part that begins with "!" must be absent.
	says map[string][]string
}

// seen is what on-call saw of one subject.
type seen struct {
	alerts                            []*alert
	pages, resolutions, tickets, done []notification
	massStop                          bool // that page was sent, for any groups
}

func seenOf(pattern string, alerts []*alert, sent []notification) (s seen) {
	subject := regexp.MustCompile("^(" + pattern + ")$")
	own := func(a *alert) bool { return subject.MatchString(a.subject()) }
	s.alerts = slices.DeleteFunc(slices.Clone(alerts), func(a *alert) bool { return !own(a) })
	for _, n := range sent {
		s.massStop = s.massStop || n.alerts[0].labels["alertname"] == "KafkaGroupMassStop"
		switch paged := n.receiver == "kafka-pager"; {
		case !slices.ContainsFunc(n.alerts, own):
		case paged && n.resolved:
			s.resolutions = append(s.resolutions, n)
		case paged:
			s.pages = append(s.pages, n)
		case n.resolved:
			s.done = append(s.done, n)
		default:
			s.tickets = append(s.tickets, n)
		}
	}
	return s
}

func (s seen) String() string {
	text := fmt.Sprintf("%d pages, %d resolutions, %d tickets", len(s.pages), len(s.resolutions), len(s.tickets))
	for _, a := range s.alerts[:min(len(s.alerts), 8)] {
		text += fmt.Sprintf("\n\t%s of %s from %v to %v", a.labels["alertname"], a.subject(), a.from, a.to)
	}
	return text
}

// wanted is an expectation.
type wanted struct {
	text  string
	holds func(seen) bool
}

var (
	nothing = wanted{"nothing", func(s seen) bool { return len(s.pages)+len(s.tickets) == 0 }}
	noPage  = pages(0, 0)

	stillAlerting = wanted{"an alert at the end", func(s seen) bool {
		return slices.ContainsFunc(s.alerts, func(a *alert) bool { return a.to == never })
	}}
)

func pages(least, most int) wanted {
	return wanted{fmt.Sprintf("%d to %d pages", least, most), func(s seen) bool { return len(s.pages) >= least && len(s.pages) <= most }}
}

func onePage(from, to time.Duration) wanted {
	return wanted{fmt.Sprintf("one page between %v and %v that stays", from, to), func(s seen) bool {
		return len(s.pages) == 1 && s.pages[0].at >= from && s.pages[0].at <= to && len(s.resolutions) == 0
	}}
}

func firesFrom(name string, at time.Duration) wanted {
	return wanted{fmt.Sprintf("%s from %v on, without a break", name, at), func(s seen) bool {
		return slices.ContainsFunc(s.alerts, func(a *alert) bool { return a.labels["alertname"] == name && a.from <= at && a.to == never })
	}}
}

func quietFrom(at time.Duration) wanted {
	return wanted{fmt.Sprintf("no critical alert from %v on", at), func(s seen) bool {
		return !slices.ContainsFunc(s.alerts, func(a *alert) bool { return a.labels["severity"] == "critical" && a.to > at })
	}}
}

func ticketBy(at time.Duration) wanted {
	return wanted{fmt.Sprintf("a ticket by %v that stays, and no page", at), func(s seen) bool {
		return len(s.tickets) > 0 && s.tickets[0].at <= at && len(s.done)+len(s.pages) == 0
	}}
}

// notifiedBy wants a page or a ticket with an alert whose name contains a text.
func notifiedBy(name string, at time.Duration) wanted {
	return wanted{fmt.Sprintf("a notification on %q by %v", name, at), func(s seen) bool {
		return slices.ContainsFunc(slices.Concat(s.pages, s.tickets), func(n notification) bool {
			return n.at <= at && slices.ContainsFunc(n.alerts, func(a *alert) bool { return strings.Contains(a.labels["alertname"], name) })
		})
	}}
}

// compare checks the notifications that some alerts cause.
func (s *story) compare(t *testing.T, alerts []*alert) {
	sent := notify(t, alerts, s.length)
	for pattern, want := range s.wanted {
		if got := seenOf(pattern, alerts, sent); !want.holds(got) {
			t.Errorf("%s: want %s, got %v", pattern, want.text, got)
		}
	}
}

// longStory skips a test unless the long stories are wanted, and runs it in parallel.
func longStory(t *testing.T) {
	t.Helper()
	if !*longStories {
		t.Skip("not run: use make stories")
	}
	promtool.Require(t)
	t.Parallel()
}

func TestStories(t *testing.T) {
	for _, s := range stories {
		if s.length <= 2*hour || *longStories {
			t.Run(s.name, s.check)
		}
	}
	for _, s := range dailyLife {
		if *longStories {
			t.Run(s.name, s.check)
		}
	}
}
