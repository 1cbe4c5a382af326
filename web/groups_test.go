package web

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
)

func mustShow(t *testing.T, s Status, counts map[string]int) {
	t.Helper()
	page := get(NewStatus(s), http.MethodGet, "/").Body.String()
	for text, want := range counts {
		if got := strings.Count(page, text); got != want {
			t.Errorf("the page has %q %d times, want %d", text, got, want)
		}
	}
}

func stoppedOn(group, topic string) lag.GroupView {
	return groupOn(group, topic, lag.StateStopped, 9000, 9000)
}

func TestHeadlineCountsGroupsAndRows(t *testing.T) {
	v := aView()
	v.Topics = append(v.Topics, lag.TopicView{Name: "refunds", Partitions: v.Topics[2].Partitions})
	v.Groups = []lag.GroupView{stoppedOn("billing", "orders"), stoppedOn("reports", "orders")}
	v.Groups[0].Topics = append(v.Groups[0].Topics, stoppedOn("billing", "refunds").Topics...)
	mustShow(t, statusOf(v), map[string]int{"2 groups are stopped (3 group-topic pairs)": 1, `<td class="stopped">stopped<`: 3})
}

func TestRowShowsEveryStateThatTheHeadlineCounts(t *testing.T) {
	v := aView()
	hold(v, "billing-7")
	v.Groups[0] = groupOn("billing", "orders", lag.StateBlocked, 0, 11377)
	topic := &v.Groups[0].Topics[0]
	topic.Partitions = append(topic.Partitions, stoppedOn("billing", "orders").Topics[0].Partitions...)
	topic.Partitions[1].Partition = 1
	mustShow(t, statusOf(v), map[string]int{"1 group is blocked; 1 group is stopped": 1, ">blocked, stopped<": 1})
}

// A member that works off a backlog can leave a partition waiting for longer than usual.
func TestGroupThatCatchesUpIsRedOnlyWithADueAlert(t *testing.T) {
	v := aView()
	v.Groups[0] = stoppedOn("billing", "orders")
	s := statusOf(v)
	s.Report().Forecasts = []diagnose.Forecast{{Group: "billing", Topic: "orders", CatchUpSeconds: new(386.0)}}
	mustShow(t, s, map[string]int{"1 group is stopped": 1, `<td class="undetermined">partly stopped, catching up<`: 1})
	s.Report().Alerts[0].State = "due"
	mustShow(t, s, map[string]int{`<td class="stopped">stopped<`: 1})
}

func TestPageSaysThatGroupsCouldNotBeRead(t *testing.T) {
	for api, hides := range map[lag.API]bool{"": true, lag.APIListGroups: true, lag.APIOffsetFetch: true, lag.APIDescribeProducers: false} {
		v := aView()
		v.Groups, v.Missed = nil, []lag.Miss{{Kind: lag.MissTimeout, Subject: "broker 2", Resource: lag.BrokerResource(2), API: api, Count: 1}}
		for _, query := range []string{"", "view=groups", "group=billing", "topic=orders", "q=billing"} {
			page := get(handler(v), http.MethodGet, "/?"+query).Body.String()
			if strings.Contains(page, "groups could not be read") != hides || strings.Contains(page, "HEALTHY") || hides && strings.Contains(page, "Nothing matches") {
				t.Errorf("%q after a timeout of %q: want UNKNOWN, with a notice: %t", query, api, hides)
			}
		}
	}
}
