package outcomes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/repair"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// checkedAdmin forwards markers and checks every accepted one against the model.
type checkedAdmin struct {
	*world
	backup string
	// inFlight runs after repair's last check, before the marker arrives.
	inFlight func()
}

func (a checkedAdmin) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	markers, isMarker := req.(*kmsg.WriteTxnMarkersRequest)
	if !isMarker {
		return a.world.Request(ctx, broker, req)
	}
	m := markers.Markers[0]
	a.inFlight()
	resp, err := a.world.Request(ctx, broker, req)
	if err == nil {
		err = kerr.ErrorForCode(resp.(*kmsg.WriteTxnMarkersResponse).Markers[0].Topics[0].Partitions[0].ErrorCode)
	}
	a.note("marker %+v: %v", m, err)
	if err != nil || len(a.open) == 0 {
		return resp, err
	}
	rewritten := !m.Committed && a.merged()
	if truth := a.truth(); !rewritten && (truth == lag.OutcomeUnknown || m.Committed != (truth == lag.OutcomeCommitted)) {
		a.t.Errorf("a marker with commit=%t ended records that are %s (unknown means live or mixed)", m.Committed, truth)
	}
	if saved, err := os.ReadFile(a.backup); !strings.HasSuffix(string(saved), fmt.Sprintf("\"records\":%d}\n", len(a.open))) {
		a.t.Errorf("the backup does not have the %d records: %v\n%s", len(a.open), err, saved)
	}
	a.open = nil
	return resp, nil
}

// repair runs one repair with a new backup file, which it returns.
func (w *world) repair(ctx context.Context, req repair.Request, inFlight func()) (string, error) {
	req.Topics, req.Partition = []string{target}, lag.Known[int32](0)
	admin := checkedAdmin{w, filepath.Join(w.t.TempDir(), "backup.jsonl"), inFlight}
	r := repair.Repairer{Sweep: w.sweepOptions(), Log: func(line string) { w.note("%s", line) }}
	r.Source, r.Writer, req.Backup = w.source(), admin, admin.backup
	plan, err := r.Plan(ctx, req)
	if err == nil {
		err = cmp.Or(r.Execute(ctx, plan), plan.Conclude().Err)
		if err != nil && len(plan.Transactions) > 0 && plan.Transactions[0].Refusal != nil {
			err = plan.Transactions[0].Refusal
		}
	}
	w.note("repair: %v", err)
	return admin.backup, err
}

// interfere runs one event during a repair. A stopped producer may come back,
// but like any new process it starts with InitProducerId.
func (w *world) interfere(stopped bool) {
	switch n := w.random.IntN(6); {
	case n == 0:
		w.bounce(w.leader(target))
	case n == 1:
		w.bounce(coordinator)
	case stopped:
		w.restart()
		if n > 3 {
			w.write(target)
		}
	case n == 2:
		w.restart()
	case n == 3:
		w.write(target)
	case n == 4:
		w.hang(w.endAtRandom)
	case w.current != nil:
		w.endAtRandom()
	}
}

func TestRepairIsSafeUnderInterference(t *testing.T) {
	counts := histories(t, func(w *world) string {
		req := repair.Request{ProducerStopped: !w.Protocol2 && !w.oneIn(3)}
		ctx, kill := context.WithCancel(t.Context())
		defer kill()
		sometimes := func(n int) func() {
			return func() {
				if ctx.Err() == nil && w.oneIn(n) {
					w.interfere(req.ProducerStopped)
				} else if w.oneIn(4 * n) {
					kill()
				}
			}
		}
		w.beforeRequest = sometimes(150)
		_, err := w.repair(ctx, req, sometimes(2))
		kill()
		if err == nil {
			return "finished in the first run"
		}
		if _, err = w.repair(t.Context(), req, func() {}); err == nil && len(w.open) == 0 {
			return "finished in the second run"
		}
		if refusal, ok := errors.AsType[*repair.Refusal](err); ok {
			return "refused: " + refusal.Code
		}
		if err == nil || !w.compacted { // compaction can come between the two checks
			w.t.Fatalf("an undisturbed run left %d records open: %v", len(w.open), err)
		}
		return "changed by compaction"
	})
	if counts["finished in the first run"] == 0 || counts["finished in the second run"] == 0 {
		t.Error("the histories do not exercise both runs")
	}
}

func TestRepairCanBeKilledBeforeAnyRequest(t *testing.T) {
	w := newWorld(t, 0, settings{version2: true})
	for step, killed := 0, true; killed; step++ {
		w.hang(w.commit)
		ctx, kill := context.WithCancel(t.Context())
		left := step
		w.beforeRequest = func() {
			left--
			if left < 0 {
				kill()
			}
		}
		_, _ = w.repair(ctx, repair.Request{}, func() {})
		killed = ctx.Err() != nil
		kill()
		if _, err := w.repair(t.Context(), repair.Request{}, func() {}); err != nil || len(w.open) > 0 {
			t.Fatalf("killed before request %d: the second run left %d records open: %v", step, len(w.open), err)
		}
	}
}

func TestRepairRefusals(t *testing.T) {
	committed := func(w *world) { w.hang(w.commit) }
	unknown := func(w *world) { w.hang(w.commit); w.denied = true }
	version1 := func(w *world) { w.Protocol2 = false; w.lateWrite() }
	ownerless := func(w *world) { w.hang(w.commit); w.sim.Install(simbroker.ForgetTransactionalID{ID: transactionalID}) }
	untraceable := func(w *world) { ownerless(w); w.denied = true }
	for name, c := range map[string]struct {
		play func(*world)
		req  repair.Request
		want error
	}{
		"live":                 {func(w *world) { w.write(target) }, repair.Request{Marker: logread.Abort, ProducerStopped: true}, repair.ErrNotHanging},
		"merged":               {func(w *world) { w.hang(w.commit); w.hang(w.abort) }, repair.Request{Marker: logread.Commit}, repair.ErrMerged},
		"abort of committed":   {committed, repair.Request{Marker: logread.Abort}, repair.ErrContradiction},
		"commit of aborted":    {func(w *world) { w.hang(w.abort) }, repair.Request{Marker: logread.Commit}, repair.ErrContradiction},
		"other start offset":   {committed, repair.Request{StartOffset: lag.KnownInt[int64](7)}, repair.ErrOtherStart},
		"unknown":              {unknown, repair.Request{}, repair.ErrOutcomeACL},
		"unknown, chosen":      {unknown, repair.Request{Marker: logread.Commit}, nil},
		"version 1":            {version1, repair.Request{}, repair.ErrNotFenced},
		"version 1, confirmed": {version1, repair.Request{ProducerStopped: true}, nil},
		"version 1, restarted": {func(w *world) { version1(w); w.restart() }, repair.Request{}, nil},
		"ownerless":            {ownerless, repair.Request{}, nil},
		"ownerless, no log":    {untraceable, repair.Request{Marker: logread.Commit}, repair.ErrNotFenced},
		"ownerless, confirmed": {untraceable, repair.Request{Marker: logread.Commit, ProducerStopped: true}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 0, settings{version2: true})
			c.play(w)
			backup, err := w.repair(t.Context(), c.req, func() {})
			_, statErr := os.Stat(backup)
			if refused := c.want != nil; !errors.Is(err, c.want) || (len(w.open) > 0) != refused || errors.Is(statErr, fs.ErrNotExist) != refused {
				t.Errorf("got %v, want %v; %d records open; backup: %v", err, c.want, len(w.open), statErr)
			}
		})
	}
}

func TestRepairNamesTheMissingACL(t *testing.T) {
	w := newWorld(t, 0, settings{version2: true})
	w.hang(w.commit)
	w.sim.Install(simbroker.FailRequests{APIs: []kmsg.Key{kmsg.WriteTxnMarkers}, Err: kafka.Error(kerr.ClusterAuthorizationFailed.Message)})
	if _, err := w.repair(t.Context(), repair.Request{}, func() {}); err == nil || !strings.Contains(err.Error(), "Alter ACL on the cluster") {
		t.Errorf("got %v", err)
	}
}
