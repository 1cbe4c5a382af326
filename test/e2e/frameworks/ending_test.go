//go:build linux

package frameworks

import (
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

// A Streams application keeps timing out, and its group pages. The operator raises the timeout, as the page
// advises, and the application returns with a new transactional ID. That page is the only notification.
func TestTheEndOfAnIncident(t *testing.T) {
	const fault, fixed, end minutes = 3, 14, 30
	l := &live{site: newSite(t, "clients")}
	t.Parallel()
	l.producer = l.client(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	pager, _, _ := l.monitorWith(1)
	l.topic(kit.Sized("input", 1, 1), time.Second, 0)
	kit.Create(t, l.producer, kit.Sized("enricher", 1, 1))
	var failing *os.Process
	l.at(0, func() { failing = l.clients("enricher", "enricher") })
	l.at(fault, func() { l.write("fault", "") })
	l.at(fixed, func() {
		l.must(failing.Signal(syscall.SIGTERM))
		l.clients("enricher-fixed", "enricher-fixed")
	})
	l.play(end)

	ids, err := kadm.NewClient(l.client()).ListTransactions(t.Context(), nil, nil)
	l.must(err)
	if len(ids) != 2 {
		t.Errorf("want an old and a new transactional ID, got %v", ids.TransactionalIDs())
	}
	var got []string
	for _, n := range pager.received() {
		got = append(got, n.receiver+" "+n.alert+" "+n.status)
	}
	if want := []string{"kafka-pager " + stopped + " firing", "kafka-pager " + stopped + " resolved"}; !slices.Equal(got, want) {
		t.Errorf("the notifications are %q, want %q", got, want)
	}
}
