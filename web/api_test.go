package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/api"
)

// largeView has 5,000 partitions, 400 groups and 40 blockers of six partitions each.
// The worst blocker is checkout-sink-27.
func largeView() *lag.View {
	v := aView()
	template := v.Topics[2].Partitions[0]
	v.Topics, v.Groups = nil, nil
	for n := range 250 {
		topic := lag.TopicView{Name: fmt.Sprintf("shop.orders.%03d", n)}
		for number := range int32(20) {
			p := template
			p.Number, p.LogEnd = number, lag.KnownInt(lag.Offset(20500+number%3*150))
			if age := time.Duration(n+3) * 20 * time.Second; n < 40 && number < 6 {
				p.LastStable, p.Below, p.StalledFor = lag.KnownInt[lag.Offset](19000), true, age
				p.Blocker = &lag.Blocker{
					Verdict: lag.OngoingTransaction, Reason: lag.ReasonNone, TransactionalID: fmt.Sprint("checkout-sink-", n), State: lag.Ongoing, Coordinator: 1,
					Producer: lag.Known(lag.Producer{ID: lag.ProducerID(n), Start: p.LastStable}),
					Age:      age, AgeSource: lag.AgeByCoordinator, Deadline: lag.Known(now.Add(15*time.Minute - age)),
				}
				if n == 27 {
					p.Blocker.Verdict, p.Blocker.State, p.Blocker.Deadline = lag.Hanging, lag.CompleteCommit, lag.Optional[time.Time]{}
				}
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		v.Topics = append(v.Topics, topic)
	}
	for n := range lag.Count(400 - len(oddNames)) {
		state, lso, hwm := lag.StateConsuming, 7*n, 7*n
		if n < 40 {
			state, lso, hwm = lag.StateBlocked, 0, 1500
		}
		v.Groups = append(v.Groups, groupOn(fmt.Sprintf("billing-%03d", n), v.Topics[n%250].Name, state, lso, hwm))
	}
	for _, name := range oddNames {
		v.Groups = append(v.Groups, groupOn(name, "shop.orders.249", lag.StateCaughtUp, 0, 0))
	}
	return v
}

func list[T any](t *testing.T, h http.Handler, path string) (page api.Page[T]) {
	t.Helper()
	w := get(h, http.MethodGet, "/api/v1/"+path)
	if err := json.Unmarshal(w.Body.Bytes(), &page); err != nil || w.Code != http.StatusOK {
		t.Fatalf("%s: status %d, %v", path, w.Code, err)
	}
	return page
}

func TestAPILists(t *testing.T) {
	h := handler(largeView())
	var names []string
	for n := 1; n <= 4; n++ {
		for _, g := range list[api.Group](t, h, fmt.Sprint("groups?sort=group&limit=150&page=", n)).Items {
			names = append(names, g.Group)
		}
	}
	if !slices.IsSorted(names) || len(slices.Compact(names)) != 400 {
		t.Errorf("the pages have %d groups, want 400 in order", len(names))
	}
	if page := list[api.Transaction](t, h, "transactions"); page.Total != 40 || page.Items[0].Name != "checkout-sink-27" || page.Items[1].Name != "checkout-sink-39" {
		t.Errorf("%d transactions, first %s and %s", page.Total, page.Items[0].Name, page.Items[1].Name)
	}
	for path, want := range map[string]int{
		"partitions": 5000, "partitions?topic=shop.orders.003": 20, "partitions?transaction=checkout-sink-3": 6, "partitions?group=billing-003": 1,
		"groups?q=BLOCKED": 40, "groups?group=billing": 0, "transactions?group=billing-003": 1, "topics?q=orders.24": 10, "incidents?q=hanging": 1,
	} {
		if got := list[struct{}](t, h, path).Total; got != want {
			t.Errorf("%s: %d items, want %d", path, got, want)
		}
	}
}

func TestAPIErrors(t *testing.T) {
	for path, want := range map[string]int{
		"groups?limit=0": 400, "groups?page=9999999999999": 400, "groups?sort=size": 400, "groups?gruop=x": 400,
		"status?q=x": 400, "groups?q=a&q=b": 400, "proofs?topic=a&topic=b": 400, "groups?group=%zz": 400, "brokers": 404, "": 404, "groups/billing": 404,
	} {
		if w := get(handler(aView()), http.MethodGet, "/api/v1/"+path); w.Code != want || !strings.HasPrefix(w.Body.String(), `{"error":`) {
			t.Errorf("%s: %d %s, want %d", path, w.Code, w.Body, want)
		}
	}
	expired := aView()
	expired.Ended = now.Add(-time.Hour)
	for path, want := range map[string]int{"v1/groups": 503, "report": 503, "v1/incidents": 200, "v1/status": 200, "v1/brokers": 404} {
		if w := get(handler(expired), http.MethodGet, "/api/"+path); w.Code != want || strings.Contains(w.Body.String(), "healthy") {
			t.Errorf("%s of an expired view: %d %s, want %d", path, w.Code, w.Body, want)
		}
	}
}

func TestAPIFieldsAreDocumented(t *testing.T) {
	manual, err := os.ReadFile("../docs/reference/http-api.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"groups", "topics", "partitions", "incidents"} {
		for field := range list[map[string]json.RawMessage](t, handler(heldView()), path).Items[0] {
			if !strings.Contains(string(manual), "`"+field+"`") {
				t.Errorf("%s: the field %s is not documented", path, field)
			}
		}
	}
}

func TestBar(t *testing.T) {
	at := func(o lag.Offset) *lag.Offset { return &o }
	got := bar(api.Partition{LogStart: at(0), Committed: at(1000), LastStable: at(1020), HighWatermark: at(1080), LogEnd: at(1082)})
	want := []segment{{"consumed", 0, 100, 1000}, {"readable", 15, 85, 20}, {"unstable", 36, 64, 60}, {"unreplicated", 97, 3, 2}}
	if !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
