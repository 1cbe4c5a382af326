package alert

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// hangsWith returns the steps of a hang that has some evidence.
func hangsWith(verdict lag.Verdict, evidence lag.Evidence, continued bool) func(*scene) {
	return func(s *scene) {
		s.open("import", verdict, 0)
		s.blocker.Evidence, s.blocker.Continued = &evidence, continued
		s.run(2*time.Minute, s.catchUp)
	}
}

// endsAs returns the steps of hangs in one partition that have ended with a result.
func endsAs(result lag.HangResult, hangs ...lag.EndedHang) func(*scene) {
	return func(s *scene) {
		for i := range hangs {
			e := &hangs[i]
			e.Topic, e.TransactionalID, e.ProducerID = "sessions", "import-0", 13
			e.Start, e.First, e.Last, e.Records = 7, 7, 8, 2
			e.Result, e.Since = result, origin.Add(s.now)
		}
		s.amend = func(v *lag.View) { v.EndedHangs = hangs }
		s.run(time.Minute, s.catchUp)
	}
}

// keptFor returns undelivered records that have some time left at the end of endsAs.
func keptFor(left time.Duration) lag.EndedHang {
	return lag.EndedHang{Remains: lag.Known(lag.Remains{Until: origin.Add(21*time.Minute + left)})}
}

// stopsBesideOffsetsOf returns the steps of a stop with a pending offset commit, while a transaction
// holds the partition of __consumer_offsets that stores the offsets of a group.
func stopsBesideOffsetsOf(group string) func(*scene) {
	return func(s *scene) {
		s.open("processor", lag.OngoingTransaction, 15*time.Minute)
		s.blocker.Groups = []string{group}
		s.amend = func(v *lag.View) {
			sessions(v).Name = outage.OffsetsTopic
			slices.Reverse(v.Topics) // they are sorted by name
			v.Groups[0].Pending = []lag.PendingCommit{{Topic: "orders"}}
		}
		s.run(7 * time.Minute)
	}
}

// causes each begin with a group that has worked for 20 minutes.
var causes = []struct {
	name  string
	steps func(*scene)
}{
	{"a consumer is gone, and the retention is a week", func(s *scene) {
		s.members, s.retention = 0, 7*24*time.Hour
		s.run(7 * time.Minute)
	}},
	{"a consumer is frozen, and the retention is 8 hours", func(s *scene) {
		s.retention = 8 * time.Hour
		s.run(7 * time.Minute)
	}},
	{"a consumer is stuck on a record", func(s *scene) {
		s.run(7*time.Minute, func() { s.committed[0] = s.end[0] })
	}},
	{"a consumer is in a crash loop", func(s *scene) {
		for range 4 {
			s.run(3 * time.Minute)
			s.committed[0], s.committed[1] = s.committed[0]+1, s.committed[1]+1
		}
	}},
	{"a record makes Kafka Streams replace its thread", func(s *scene) {
		s.amend = all(asStreams, inState("PreparingRebalance"), s.every(time.Minute, ends("billing", streamsID, lag.Aborted)))
		s.run(7 * time.Minute)
	}},
	{"a record outlasts the timeout", func(s *scene) {
		s.amend = all(s.every(time.Minute, ends("billing", "billing-0", lag.TimedOut)), s.every(50*time.Second, ends("billing", "billing-0", lag.Committed)))
		s.run(7*time.Minute, func() { s.committed[0] = s.end[0] })
	}},
	{"Kafka Streams restores its state", func(s *scene) {
		s.amend = asStreams
		s.run(7 * time.Minute)
	}},
	{"Kafka Streams is killed in a transaction, and restores its state", func(s *scene) {
		s.amend = all(asStreams, s.after(2*sweepInterval, ends("billing", streamsID, lag.TimedOut)))
		s.run(7 * time.Minute)
	}},
	{"a Flink job dies in a transaction", func(s *scene) {
		s.members, s.protocol, s.retention = 0, "", 7*24*time.Hour
		s.open("billing", lag.OngoingTransaction, 15*time.Minute)
		s.run(7 * time.Minute)
	}},
	{"a consumer stops while another application's transaction is open", func(s *scene) {
		s.open("invoices", lag.OngoingTransaction, time.Hour)
		s.run(7 * time.Minute)
	}},
	{"a consumer stops while an application with a similar name works", func(s *scene) {
		s.run(5 * time.Minute)
		s.open("billing-archive", lag.OngoingTransaction, 15*time.Minute)
		s.run(2 * time.Minute)
	}},
	{"retention nears a stopped consumer", func(s *scene) {
		s.retention = 30 * time.Minute
		s.run(22 * time.Minute)
	}},
	{"a consumer is slow", func(s *scene) {
		s.run(20*time.Minute, func() { s.committed[0], s.committed[1] = s.committed[0]+2, s.committed[1]+2 })
	}},
	{"a transaction nears its timeout", func(s *scene) {
		s.open("invoices", lag.OngoingTransaction, 15*time.Minute)
		s.run(570*time.Second, s.catchUp)
	}},
	{"a transaction stays open for 10 of 30 minutes", func(s *scene) {
		s.open("invoices", lag.OngoingTransaction, 30*time.Minute)
		s.run(10*time.Minute, s.catchUp)
	}},
	{"a transaction with a long timeout stays open", func(s *scene) {
		s.open("invoices", lag.OngoingTransaction, 4*time.Hour)
		s.run(10*time.Minute, s.catchUp)
	}},
	{"a transaction is not identified", func(s *scene) {
		s.open("", lag.Unknown, 0)
		s.blocker.TransactionalID = ""
		s.run(10*time.Minute, s.catchUp)
	}},
	{"a transaction is overdue", func(s *scene) {
		s.open("invoices", lag.Overdue, time.Second)
		s.run(2*time.Minute, s.catchUp)
	}},
	{"a live transaction continues a committed one", func(s *scene) {
		s.open("invoices", lag.OngoingTransaction, 15*time.Minute)
		s.blocker.Evidence = &lag.Evidence{Committed: true, Incomplete: true}
		s.run(13*time.Minute, s.catchUp)
	}},
	{"a committed transaction hangs", hangsWith(lag.Hanging, lag.Evidence{Committed: true}, false)},
	{"a committed transaction hangs in a compacted topic", hangsWith(lag.Hanging, lag.Evidence{Committed: true, TopicCompacted: true}, false)},
	{"an aborted transaction is ownerless", hangsWith(lag.Ownerless, lag.Evidence{Aborted: true}, false)},
	{"merged transactions hang", hangsWith(lag.Hanging, lag.Evidence{Committed: true, Aborted: true}, false)},
	{"merged transactions hang, and their producer continues", hangsWith(lag.Hanging, lag.Evidence{Committed: true, Aborted: true}, true)},
	{"the outcome of a hang needs an ACL", hangsWith(lag.Hanging, lag.Evidence{Incomplete: true, Reason: lag.OutcomeNotAuthorized}, false)},
	{"a hang's outcome is unknown, and its producer continues", hangsWith(lag.Hanging, lag.Evidence{Incomplete: true, Reason: lag.OutcomeNotAuthorized}, true)},
	{"a hang's outcome was not read", func(s *scene) {
		s.open("import", lag.Hanging, 0)
		s.run(2*time.Minute, s.catchUp)
	}},
	{"a transaction reaches its deadline", func(s *scene) {
		s.open("invoices", lag.OngoingTransaction, 15*time.Minute)
		s.run(15*time.Minute, s.catchUp)
	}},
	{"a consumer waits for a transaction", func(s *scene) {
		s.open("invoices", lag.OngoingTransaction, time.Hour)
		s.amend = func(v *lag.View) {
			waits := lag.GroupTopicView{Topic: "sessions", Partitions: []lag.GroupPartitionView{{State: lag.StateBlocked, Waits: true}}}
			v.Groups[0].Topics = append(v.Groups[0].Topics, waits)
		}
		s.run(6*time.Minute, s.catchUp)
	}},
	{"no member is assigned a partition", func(s *scene) {
		s.amend = func(v *lag.View) {
			row := &v.Groups[0].Topics[0].Partitions[1]
			row.Owner, row.Unassigned = nil, true
		}
		s.run(7*time.Minute, func() { s.committed[0] = s.end[0] })
	}},
	{"one of two members is frozen", func(s *scene) {
		s.members = 2
		s.amend = func(v *lag.View) { v.Groups[0].Topics[0].Partitions[0].Owner = &lag.Member{ID: "other"} }
		s.run(7*time.Minute, func() { s.committed[0] = s.end[0] })
	}},
	{"a consumer stops with a transaction whose ID extends its name", func(s *scene) {
		s.open("billing-sink", lag.OngoingTransaction, 15*time.Minute)
		s.run(7 * time.Minute)
	}},
	{"a consumer stops with a transaction that has no deadline", func(s *scene) {
		s.open("billing", lag.Unknown, 0)
		s.run(7 * time.Minute)
	}},
	{"a consumer stops with its offsets in a transaction", stopsBesideOffsetsOf("billing")},
	{"a consumer stops while a transaction holds another group's offsets", stopsBesideOffsetsOf("shipping")},
	{"committed records were aborted, and a coordinator lists them", endsAs(lag.HangUndelivered, lag.EndedHang{Announced: true})},
	{"committed records were aborted in a compacted topic", endsAs(lag.HangUndelivered, lag.EndedHang{Remains: lag.Known(lag.Remains{Compacted: true})})},
	{"committed records were aborted, and have days left", endsAs(lag.HangUndelivered, keptFor(72*time.Hour))},
	{"committed records were aborted, and some have an hour left", endsAs(lag.HangUndelivered, keptFor(time.Hour), keptFor(72*time.Hour))},
	{"committed records were aborted, and their retention is over", endsAs(lag.HangUndelivered, keptFor(0))},
	{"aborted records were committed", endsAs(lag.HangExposed, lag.EndedHang{})},
	{"undelivered records were deleted", endsAs(lag.HangDeleted, lag.EndedHang{})},
	{"hangs of unknown outcome have ended", endsAs(lag.HangUnproven, lag.EndedHang{Marker: "ABORT"}, lag.EndedHang{})},
	{"committed offsets were aborted", endsAs(lag.HangOffsetsAborted, lag.EndedHang{})},
	{"an outage leaves four partitions unchecked", func(s *scene) {
		check := lag.OutageCheck{DoubtedAt: origin.Add(s.now)}
		for partition := range int32(4) {
			check.Doubts = append(check.Doubts, lag.Doubt{Topic: "sessions", Partition: partition, First: 7, Last: 8, Reason: lag.OutcomeNotAuthorized})
		}
		s.amend = func(v *lag.View) { v.OutageChecks = []lag.OutageCheck{{}, check} }
		s.run(time.Minute, s.catchUp)
	}},
}

// Each cause has its own text. Review a change of testdata/texts.txt as on-call would read it.
func TestTexts(t *testing.T) {
	var got strings.Builder
	for _, c := range causes {
		s := working()
		c.steps(s)
		fmt.Fprintf(&got, "== %s\n", c.name)
		for _, a := range s.set.All {
			if a.State == Due {
				fmt.Fprintf(&got, "%s: %s\n  %s\n  %s\n", a.Name, a.Title, a.NextStep(), a.Detail)
			}
		}
		got.WriteString("\n")
	}
	golden.Check(t, "testdata/texts.txt", got.String())
}

// On-call reads a page on a phone. A new fact must make room for itself.
func TestNoPageGrows(t *testing.T) {
	const longest = 786 // bytes, with the short names of a scene
	for _, c := range causes {
		s := working()
		c.steps(s)
		for _, a := range s.set.All {
			if page := a.Title + a.NextStep() + a.Detail; len(page) > longest {
				t.Errorf("%s: %d bytes: %s", c.name, len(page), page)
			}
		}
	}
}

// An operator runs a page's command before reading a plan, so no such command may change anything.
func TestNoAlertsCommandWritesToKafka(t *testing.T) {
	readOnly := regexp.MustCompile(`^(kubectl [^;|&]* -- )?lso-exporter (diagnose|inspect|repair)( [^;|&]*)?$`)
	for _, container := range []*advice.Container{nil, {Namespace: "shop", Name: "exporter", Target: "billing-0", ProofTarget: "billing-0"}} {
		defer func(usual *advice.Container) { options.Container = usual }(options.Container)
		options.Container = container
		for _, c := range causes {
			s := working()
			c.steps(s)
			for _, a := range s.set.All {
				if !readOnly.MatchString(a.Command) || strings.Contains(a.Command, "--execute") {
					t.Errorf("%s: %s has the command %q", c.name, a.Name, a.Command)
				}
			}
		}
	}
}

// Each text is a series. The figures on lag have their own test.
func TestALastingAlertKeepsItsText(t *testing.T) {
	s := hanging()
	s.retention = 7 * 24 * time.Hour
	s.run(20 * time.Minute)
	texts, figures := make(map[string]bool), regexp.MustCompile(`Lag at [^.]*\.`)
	s.run(6*time.Hour, func() {
		for _, k := range []*condition.Kind{condition.Hanging, condition.Stalled, condition.Stopped, condition.LagSeconds} {
			a := s.find(k)
			texts[fmt.Sprint(a.Name, a.State, a.Episode, a.Handover.Unlearned, a.Title, a.NextStep(), figures.ReplaceAllString(a.Detail, ""))] = true
		}
	})
	if len(texts) != 4 {
		t.Errorf("four alerts had %d texts: %v", len(texts), texts)
	}
}

func TestCommands(t *testing.T) {
	direct := Options{Connection: []string{"--bootstrap-server=kafka:9092"}}
	for _, c := range []struct {
		options Options
		subject condition.Subject
		want    string
	}{
		{options, condition.Subject{Group: "-it's $(x)", Topic: "t"}, `--exporter=10.0.0.9:10308 --group='-it'\''s $(x)'`},
		{options, condition.Subject{Application: "a b"}, `--exporter=10.0.0.9:10308 --application='a b'`},
		{options, condition.Subject{Broker: "2"}, `--exporter=10.0.0.9:10308`},
		{Options{Address: "a:1", Cluster: "blue"}, condition.OfPartition("t", 0), `--exporter=a:1 --cluster=blue --topic=t`},
		{direct, condition.Subject{Group: "g"}, `--bootstrap-server=kafka:9092 --group=g`},
		{direct, condition.Subject{Application: "a"}, `--bootstrap-server=kafka:9092`},
	} {
		if got := (&writer{Options: &c.options}).diagnose(c.subject); got != "lso-exporter diagnose "+c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestALongNameDoesNotCutTheCommand(t *testing.T) {
	w := newWriter(&lag.View{}, &condition.Set{}, &options)
	c := &condition.Condition{Kind: condition.Ahead, Subject: condition.Subject{Group: strings.Repeat("g", MaxNextStep), Topic: "t"}}
	if got := w.text(&Alert{Kind: c.Kind}, c); got.Command != "lso-exporter diagnose --exporter=10.0.0.9:10308" || got.Step != c.Kind.NextStep {
		t.Errorf("the next step is %s", got.NextStep())
	}
}

func TestTitlesWithoutATopic(t *testing.T) {
	for subject, want := range map[condition.Subject]string{{Broker: "2"}: "Broker 2 fails", {Application: "a b"}: `Application "a b" fails`} {
		if got := title(subject, "fails"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAStepAgreesWithItsCommandAtAnyLength(t *testing.T) {
	w := newWriter(&lag.View{}, &condition.Set{}, &options)
	const step = "Deliver the records, which read_uncommitted consumers then receive twice."
	for length := range MaxNextStep {
		command := "lso-exporter repair " + strings.Repeat("x", length)
		text := Text{Step: step, Command: command}
		w.shorten(&text, condition.OfPartition("t", 0))
		if hasStep := strings.Contains(text.Step+text.Detail, step); !text.fits() || hasStep != (text.Command == command) {
			t.Fatalf("%+v", text)
		}
	}
}

// A notification is read later than it is written, and the rules can send a stop that is not due.
func TestAStopGivesTheTimeOfATimeout(t *testing.T) {
	const timeout, beforeThePage = 10 * time.Minute, 5 * time.Minute
	s := working()
	s.open("billing", lag.OngoingTransaction, timeout)
	deadline := origin.Add(s.now + timeout).Format("15:04 MST")
	titles := make(map[string]bool)
	s.run(beforeThePage, func() {
		if stop := s.find(condition.Stopped); stop.RelatedID != "" {
			titles[stop.Title] = true
		}
	})
	if len(titles) != 1 || !strings.Contains(s.find(condition.Stopped).Title, "times out at "+deadline) {
		t.Errorf("want one title with the time %s, got %v", deadline, titles)
	}
	s.run(2 * time.Minute)
	if stop := s.find(condition.Stopped); stop.State != Due || !strings.Contains(stop.Title, "times out at "+deadline) {
		t.Errorf("the stop is %s: %s", stop.State, stop.Title)
	}
}
