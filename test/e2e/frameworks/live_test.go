//go:build linux

package frameworks

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

// minutes is a time since the start of a live run.
type minutes float64

func (m minutes) duration() time.Duration { return time.Duration(m * minutes(time.Minute)) }

// live is a schedule of events on a real Kafka, and the pages that on-call wants for them.
type live struct {
	*site
	producer *kgo.Client
	admin    *kadm.Client
	began    time.Time
	events   []event
	wanted   []page
}

type event struct {
	at minutes
	do func()
}

// page is an alert that must arrive once, within a time range. It may be resolved from the minute
// ends on. An optional one may come any number of times.
type page struct {
	subject, alert string
	from, to, ends minutes
	optional       bool
	// returns means that the problem outlasts ends, so that a resolved page must come again.
	returns bool
}

// Every failure pages once and in time, and no working consumer pages, through replaced exporters,
// a broker outage and a restart of Prometheus.
func TestLivePages(t *testing.T) {
	l := &live{site: newSite(t, "clients")}
	t.Parallel()
	l.producer = l.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MaxBufferedRecords(1<<20), kgo.DisableIdempotentWrite())
	l.admin = kadm.NewClient(l.client())
	pager := l.monitor()
	l.situations()
	l.play(liveEnd)
	l.check(pager.received())
}

// play runs the schedule until a time.
func (l *live) play(end minutes) {
	slices.SortStableFunc(l.events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	l.began = time.Now()
	for _, e := range l.events {
		time.Sleep(time.Until(l.began.Add(e.at.duration())))
		e.do()
	}
	time.Sleep(time.Until(l.began.Add(end.duration())))
}

func (l *live) check(notices []notice) {
	arrived, resolved := make(map[page]int), make(map[page]bool)
	for _, n := range notices {
		i := slices.IndexFunc(l.wanted, func(p page) bool { return p.subject == n.subject && p.alert == n.alert })
		switch {
		case n.receiver == "kafka-tickets" && (i < 0 || n.at > prometheusDown.duration() && arrived[l.wanted[i]] > 0):
			// A ticket can come again, because Prometheus does not restore an alert whose "for" is under its grace period.
		case i < 0:
			l.t.Errorf("false page: %+v", n)
		case n.status == "resolved" && n.at < l.wanted[i].ends.duration():
			l.t.Errorf("resolved during the incident: %+v", n)
		case n.status == "resolved":
			resolved[l.wanted[i]] = true
		case l.wanted[i].returns && resolved[l.wanted[i]]:
			resolved[l.wanted[i]] = false
		case n.at < l.wanted[i].from.duration() || n.at > l.wanted[i].to.duration():
			l.t.Errorf("got %+v, want %+v", n, l.wanted[i])
		default:
			arrived[l.wanted[i]]++
		}
	}
	for _, p := range l.wanted {
		if arrived[p] != 1 && !p.optional {
			l.t.Errorf("%+v arrived %d times", p, arrived[p])
		}
		if p.returns && resolved[p] {
			l.t.Errorf("%+v did not come again", p)
		}
	}
}

func (l *live) at(m minutes, do func()) { l.events = append(l.events, event{m, do}) }

func (l *live) want(p page) { l.wanted = append(l.wanted, p) }

// topic creates a topic whose partitions each get a record at an interval. age is that of their timestamps.
func (l *live) topic(topic kit.Topic, interval, age time.Duration) {
	kit.Create(l.t, l.producer, topic)
	l.at(0, func() { l.repeat(interval, func(context.Context) { l.produce(topic, age) }) })
}

// produce writes a record to each partition.
func (l *live) produce(topic kit.Topic, age time.Duration) {
	for partition := range topic.NumPartitions {
		l.producer.Produce(l.t.Context(), &kgo.Record{Topic: topic.Topic, Partition: partition, Key: []byte(fmt.Sprint(time.Now().Second())), Value: []byte("0"), Timestamp: time.Now().Add(-age)}, nil)
	}
}

// process is a program that the schedule starts and ends.
type process struct {
	live    *live
	name    string
	command []string
	running *os.Process
}

func (l *live) process(name string, command ...string) *process {
	return &process{live: l, name: name, command: command}
}

// consumer returns a process of consumer.py.
func (l *live) consumer(group, topic string, options ...string) *process {
	script, err := filepath.Abs("consumer.py")
	l.must(err)
	python := cmp.Or(os.Getenv("LSO_PYTHON"), "/usr/bin/python3")
	return l.process(group, append([]string{python, script, l.bootstrap, group, topic}, options...)...)
}

func (p *process) from(m minutes) *process {
	p.live.at(m, func() { p.running = p.live.start(p.name, p.command[0], p.command[1:]...) })
	return p
}

func (p *process) signal(m minutes, s syscall.Signal) *process {
	p.live.at(m, func() { p.live.must(p.running.Signal(s)) })
	return p
}

func (p *process) until(m minutes) *process       { return p.signal(m, syscall.SIGTERM) }
func (p *process) killed(m minutes) *process      { return p.signal(m, syscall.SIGKILL) }
func (p *process) away(from, to minutes) *process { return p.until(from).from(to) }
