package alertoracle

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/diagnose"
	decision "github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/monitor"
)

func TestAlertAndReportGiveTheSameFirstStep(t *testing.T) {
	const begins, length = 20 * minute, 50 * minute
	commitsDeletedOffset := func(w *world) {
		w.busy("orders", 1).emptiedAt(begins+2*minute).groupNamed("billing").until(begins, func(g *group) {
			g.attend(true)
			g.seek(0, g.at[0])
		})
	}
	for name, c := range map[string]struct {
		setup       func(*world)
		alert       string
		step        []string
		command     string
		misdirected string
	}{
		"a member keeps committing a deleted offset": {
			setup: commitsDeletedOffset, alert: "KafkaGroupCommitsLost", step: []string{"Stop its consumers", "--reset-offsets --to-earliest"},
			command: "--topic orders:0 --to-earliest --dry-run", misdirected: "Get the group running",
		},
		"that member's stop pages too": {
			setup: commitsDeletedOffset, alert: "KafkaGroupStopped", step: []string{"Stop its consumers", "--reset-offsets --to-earliest"},
			misdirected: "thread dump",
		},
		"a member does not discover an added partition": {
			setup: func(w *world) {
				orders := w.busy("orders", 1)
				billing := w.service("billing", classicProtocol, 1, orders).last()
				w.once(begins, func() {
					send(w.client, &kmsg.CreatePartitionsRequest{Version: 2, TimeoutMillis: 5000, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 2}}},
						func(r *kmsg.CreatePartitionsResponse) int16 { return r.Topics[0].ErrorCode })
					orders.end, billing.at = append(orders.end, 0), append(billing.at, 0)
				})
			},
			alert: "KafkaGroupStopped", step: []string{"added partitions", "--reset-offsets --to-earliest"},
			command: "--topic orders:1 --to-earliest --dry-run", misdirected: "restart it",
		},
		"a partition has no committed offset": {
			setup: func(w *world) {
				orders := w.busy("orders", 2)
				g := orders.groupNamed("billing")
				w.each(func() {
					g.attend(true)
					g.seek(0, orders.end[0])
				})
			},
			alert: "KafkaGroupStopped", step: []string{"auto.offset.reset is latest", "--reset-offsets --to-earliest"},
			command: "--topic orders:1 --to-earliest --dry-run", misdirected: "restart it",
		},
		"a record fails between commits": {
			setup: func(w *world) {
				w.busy("orders", 1).consumer("billing", w.unless(at(plenty), at(frozen), begins, never))
				w.topic("bills", partitions)
				p := w.initProducer("billing-0")
				w.each(func() {
					p.begin("bills")
					p.write("bills")
					p.end(w.now < begins || !w.every(minute))
				})
			},
			alert: "KafkaGroupStopped", step: []string{"an exception that repeats at or after offset", "of partition 0"}, misdirected: "restart",
		},
		"a member of Kafka Streams commits nothing": {
			setup: func(w *world) {
				orders := w.busy("orders", 1)
				g := orders.groupNamed("billing")
				g.heartbeat(g.addMember(pod(0), "billing-StreamThread-1-consumer"))
				w.each(func() {
					g.attend(true)
					if w.now < begins {
						g.seek(0, orders.end[0])
					}
				})
			},
			alert: "KafkaGroupStopped", step: []string{"Restoration in progress"}, misdirected: "restart it",
		},
		"a member locks out a consumer that assigns its partitions": {
			setup: func(w *world) {
				w.busy("orders", 1).listen("billing", w.unless(at(plenty), at(frozen), begins, never)).assigns = true
				w.busy("memos", 1).listen("billing", w.unless(at(gone), at(plenty), begins, never))
			},
			alert: "KafkaGroupMayBeStopped", step: []string{"now that pod-0 at ", "its own group.id"}, misdirected: "listener",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, promptCluster, sweepInterval)
			c.setup(w)
			p := monitor.NewSerialPipeline(w, settings(t), w.sim.Now)
			for range w.ticks(length) {
				p.Runner.Sweep(t.Context())
			}
			var reports reporter
			reports.follow(p)
			var due decision.Alert
			for _, a := range p.Last().Alerts.All {
				if a.Name == c.alert && a.State == decision.Due {
					due = a
				}
			}
			var remedy, commands string
			for _, g := range reports.watch.ReportOn(diagnose.Selection{Groups: []string{"billing"}}).Groups {
				remedy, commands = remedy+fmt.Sprint(g.Meaning, g.Remedy), commands+fmt.Sprint(g.Commands)
			}
			for _, part := range c.step {
				if !strings.Contains(due.Step, part) || !strings.Contains(remedy, part) {
					t.Errorf("want %q in the alert's step %q and in the report's %q", part, due.Step, remedy)
				}
			}
			if !strings.Contains(remedy, due.Cause()) {
				t.Errorf("want the alert's cause %q in the report's %q", due.Cause(), remedy)
			}
			if text := due.Step + due.Detail + remedy; strings.Contains(text, c.misdirected) {
				t.Errorf("want no %q in %q", c.misdirected, text)
			}
			if !strings.Contains(commands, c.command) {
				t.Errorf("want %q in the report's commands %s", c.command, commands)
			}
		})
	}
}
