package monitor

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
)

// The number of application names is bounded for any number of IDs.
func TestApplicationsAreBounded(t *testing.T) {
	a, names := newApplicationNames(strings.Clone), map[string]bool{}
	for i := range 10 * maxApplications {
		names[a.of(fmt.Sprint("id", i))] = true
	}
	if len(names) != maxApplications+1 || !names[config.OtherApplication] {
		t.Errorf("%d names, want %d and %s", len(names), maxApplications, config.OtherApplication)
	}
	if got := a.of("id0"); got != "id0" {
		t.Errorf("one of the first is of %q later", got)
	}
}

func TestUnusedApplicationsAreEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newApplicationNames(strings.Clone)
		for i := range 3 * maxApplications {
			if want := fmt.Sprint("job", i); a.of(want) != want {
				t.Fatalf("got %q, want %q", a.of(want), want)
			}
			time.Sleep(time.Hour)
		}
	})
}
