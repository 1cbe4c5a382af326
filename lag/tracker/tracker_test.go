package tracker

import (
	"reflect"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// TestViewsAreImmutable holds a view while the next sweeps are observed.
func TestViewsAreImmutable(t *testing.T) {
	sample := lagtest.Sample(0, lagtest.Topic(1, lagtest.Read(0, 0, 0, 5, 9, 9)), lagtest.Committed(3))
	tracker := New(lag.Settings{Period: lagtest.Tick})
	first := tracker.Observe(sample)
	for i := 1; i < 4; i++ {
		s := float64(10 * i)
		tracker.Observe(lagtest.Sample(s, lagtest.Topic(1, lagtest.Read(s, 0, 1, 7, 20, 20)), lagtest.Committed(lag.Offset(i))))
	}
	if want := New(lag.Settings{Period: lagtest.Tick}).Observe(sample); !reflect.DeepEqual(first, want) {
		t.Errorf("the view was\n%+v\nand became\n%+v", want, first)
	}
}
