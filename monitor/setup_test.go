package monitor

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/lso-exporter/lso-exporter/diagnose/setup"
)

func TestARequestStopsWaitingForAnotherSetupCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		finish, checked, checks := make(chan struct{}), &setup.Report{}, 0
		check := sharedCheck(func(context.Context) *setup.Report {
			checks++
			<-finish
			return checked
		})
		request := func(ctx context.Context) chan *setup.Report {
			response := make(chan *setup.Report, 1)
			go func() { response <- check(ctx) }()
			synctest.Wait()
			return response
		}
		ctx, cancel := context.WithCancel(t.Context())
		first, impatient, patient := request(t.Context()), request(ctx), request(t.Context())

		cancel()
		synctest.Wait()
		select {
		case report := <-impatient:
			if report.Failure == "" || report.ExitCode() != 2 {
				t.Errorf("the cancelled request got %+v, want an unknown result", report)
			}
		default:
			t.Error("the cancelled request still waits")
		}

		close(finish)
		if <-first != checked || <-patient != checked || checks != 1 {
			t.Errorf("the other requests do not share one result, after %d checks", checks)
		}
	})
}
