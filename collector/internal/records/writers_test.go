package records

import (
	"strconv"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

func TestAnIDForEachTransactionDoesNotPileUpWriters(t *testing.T) {
	const perSweep = maxWriters / 2
	w, now := make(writers), time.Unix(1_800_000_000, 0)
	note := func(application, id string) {
		w.note(&lag.TransactionRecord{ID: id, Application: application}, []string{"orders"}, func(string) bool { return true }, now)
	}
	note("billing", "billing-0")
	for sweep := range 10 {
		for n := range perSweep {
			note(identity.Unnamed, strconv.Itoa(sweep*perSweep+n))
		}
		w.expire(now, now.Add(10*time.Second))
		now = now.Add(10 * time.Second)
		completed := []lag.TransactionRecord{{ID: "billing-0", Application: "billing"}, {ID: strconv.Itoa(sweep * perSweep), Application: identity.Unnamed}}
		if kept := w.keepOwn(completed); len(w) > maxWriters || len(kept) != 2 {
			t.Fatalf("after sweep %d, it has %d writers and keeps %+v", sweep, len(w), kept)
		}
	}
}
