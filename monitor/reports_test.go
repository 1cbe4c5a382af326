package monitor

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestReportDoesNotHoldUpASweep(t *testing.T) {
	building, resume := make(chan struct{}, 1), make(chan struct{})
	defer close(resume)
	pause := func(string) bool {
		select {
		case building <- struct{}{}:
		default:
		}
		<-resume
		return false
	}
	r := &reports{watch: diagnose.NewWatch(diagnose.Options{Unending: true, ReadUncommitted: pause})}
	topic := lag.GroupTopicView{Topic: "orders", Partitions: []lag.GroupPartitionView{{State: lag.StateUndetermined}}}
	j := judge.New(judge.Options{})
	r.see(j.Next(&lag.View{
		Topics: []lag.TopicView{{Name: "orders", Partitions: make([]lag.PartitionView, 1)}},
		Groups: []lag.GroupView{{Name: "billing", Topics: []lag.GroupTopicView{topic}}},
	}))
	await := func(event <-chan struct{}, failure string) {
		select {
		case <-event:
		case <-time.After(time.Minute):
			t.Fatal(failure)
		}
	}
	go r.report()
	await(building, "the report did not examine the group")
	swept := make(chan struct{})
	go func() {
		r.see(j.Next(&lag.View{}))
		close(swept)
	}()
	await(swept, "the sweep waits for the report")
}
