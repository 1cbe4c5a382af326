package web

import (
	"bytes"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

// statusOf returns the status of an exporter that has seen the view twice, a
// minute apart.
func statusOf(view *lag.View) Status {
	s := Status{
		Cluster: "blue", Brokers: []string{"kafka-1:9092", "kafka-2:9092"}, Version: "lso-exporter v1.2.3",
		View:     func() *lag.View { return view },
		Report:   func() *diagnose.Report { return nil },
		Activity: NewActivity(), TelemetryPath: "/m",
		Configuration: func(w io.Writer) error { _, err := io.WriteString(w, "cluster: \"blue\"\n"); return err },
		Now:           func() time.Time { return now },
	}
	if view == nil {
		return s
	}
	watch := diagnose.NewWatch(diagnose.Options{
		Bootstrap: "kafka-1:9092", Principal: func() string { return "User:exporter" }, Unending: true,
		HeldAfter: 10 * time.Second, StillAfter: time.Minute,
	})
	before := *view
	before.Ended = view.Ended.Add(-time.Minute)
	j := judge.New(judge.Options{})
	watch.See(j.Next(&before))
	watch.See(j.Next(view))
	var history incident.History
	history.Observe(judge.New(judge.Options{}).Next(view), time.Minute)
	s.Report, s.ReportOn, s.Incidents = sync.OnceValue(watch.Report), watch.ReportOn, history.List
	for range 12 {
		s.Activity.Sweep("complete", 12*time.Millisecond)
	}
	s.Activity.Sweep("partial", 31*time.Millisecond)
	s.Activity.Collector("offsets", true, 9*time.Millisecond)
	s.Activity.Collector("groups", false, 31*time.Millisecond)
	s.Activity.Errors(lag.MissTimeout, 2)
	return s
}

// aView is a view of two topics and a group that has read all of orders.
func aView() *lag.View {
	partition := func(n int32) lag.PartitionView {
		return lag.PartitionView{
			Number: n, Leader: 1, Replicas: 3, InSync: 3, LogStart: lag.KnownInt[lag.Offset](0), LastStable: lag.KnownInt[lag.Offset](20500),
			HighWatermark: lag.KnownInt[lag.Offset](20500), LogEnd: lag.KnownInt[lag.Offset](20500),
		}
	}
	return &lag.View{
		Started: now.Add(-4 * time.Second), Ended: now.Add(-3 * time.Second), Period: 10 * time.Second,
		Cluster: lag.Known(lag.Cluster{ID: "4L6g3nShT-eMCtK--X86sw", Controller: 1, Brokers: []lag.Broker{{ID: 1, Host: "kafka-1", Port: 9092}, {ID: 2, Host: "kafka-2", Port: 9092}}}),
		Topics: []lag.TopicView{
			{Name: "__consumer_offsets", Internal: true, Partitions: []lag.PartitionView{partition(0)}},
			{Name: "__transaction_state", Internal: true, Partitions: []lag.PartitionView{partition(0)}},
			{Name: "orders", Partitions: []lag.PartitionView{partition(0), partition(1)}},
		},
		Groups: []lag.GroupView{groupOn("billing", "orders", lag.StateCaughtUp, 0, 0)},
	}
}

// groupOn returns a group with one member and a committed offset on partition 0
// of a topic.
func groupOn(group, topic string, state lag.GroupState, lso, hwm lag.Count) lag.GroupView {
	return lag.GroupView{
		Name: group, Type: lag.Classic, ProtocolType: "consumer", State: "Stable", Members: lag.KnownInt(1), Coordinator: 2,
		Topics: []lag.GroupTopicView{{
			Topic: topic, State: state, LSOLag: lag.KnownInt(lso), HWMLag: lag.KnownInt(hwm), HWMLagFor: lag.KnownInt(95 * time.Second),
			Partitions: []lag.GroupPartitionView{{
				HasUnread: lso > 0, WaitingFor: time.Minute,
				Partition: 0, Committed: lag.KnownInt(lag.Offset(20500 - hwm)), LSOLag: lag.KnownInt(lso), HWMLag: lag.KnownInt(hwm), State: state,
				Owner: &lag.Member{ID: "m-1", ClientID: "worker-1", Host: "/10.0.0.5"},
			}},
		}},
	}
}

// hold blocks partition 0 of the third topic by name with a hanging
// transaction.
func hold(v *lag.View, id string) {
	p := &v.Topics[2].Partitions[0]
	p.LastStable, p.Below, p.StalledFor = lag.KnownInt[lag.Offset](9123), true, 2*time.Hour
	p.Blocker = &lag.Blocker{
		Verdict: lag.Hanging, Reason: lag.ReasonNone, TransactionalID: id, State: lag.CompleteAbort, Coordinator: 1,
		Producer: lag.Known(lag.Producer{ID: 4012, Epoch: 3, CoordinatorEpoch: 5, Start: lag.KnownInt[lag.Offset](9123)}),
		Age:      2 * time.Hour, AgeSource: lag.AgeByCoordinator,
	}
}

// heldView returns a view with every kind of problem.
func heldView() *lag.View {
	v := aView()
	hold(v, "billing-7")
	v.Groups = []lag.GroupView{
		groupOn("audit", "orders", lag.StateUndetermined, 500, 12000),
		groupOn("billing", "orders", lag.StateBlocked, 0, 11377),
		groupOn("reports", "orders", lag.StateStopped, 9000, 20377),
	}
	v.Groups[0].Topics[0].HWMLag = lag.OptionalInt[lag.Count]{}
	v.Missed = []lag.Miss{
		{Kind: lag.MissTimeout, Subject: "broker 2", Count: 3},
		{Kind: lag.MissUnauthorized, Subject: "group secret", Count: 1},
	}
	v.Audit = &lag.Audit{At: now, Checks: []lag.Check{{Name: lag.TransactionStateMinInSync, Result: lag.Weak, Value: "1"}}}
	return v
}

// oddNames are valid group and transactional IDs that contain markup.
var oddNames = []string{
	`<script>alert(1)</script>`, `"><img src=x onerror=alert(1)>`, `</style><script>alert(1)</script>`,
	`' onmouseover='alert(1)`, `javascript:alert(1)`, `{{.Version}}`, "line\nbreak", `&lt;b&gt;`, "\u202etxt", strings.Repeat("x", 300),
}

func oddView() *lag.View {
	v := aView()
	hold(v, oddNames[0])
	v.Groups = nil
	for _, name := range oddNames {
		v.Groups = append(v.Groups, groupOn(name, "orders", lag.StateBlocked, 0, 11377))
	}
	slices.SortFunc(v.Groups, func(a, b lag.GroupView) int { return strings.Compare(a.Name, b.Name) })
	v.Missed = []lag.Miss{{Kind: lag.MissOther, Subject: `group <b>x</b>`, Count: 1, Detail: `<svg onload=alert(1)>`}}
	v.Cluster = lag.Known(lag.Cluster{ID: `<i>id</i>`})
	return v
}

func TestStatusPage(t *testing.T) {
	failed := aView()
	failed.Topics, failed.Groups, failed.Cluster = nil, nil, lag.Optional[lag.Cluster]{}
	failed.Failure = "dial tcp 127.0.0.1:9092: connection refused"
	expired := heldView()
	expired.Ended = now.Add(-31 * time.Second)
	for name, view := range map[string]*lag.View{
		"none": nil, "healthy": aView(), "held": heldView(), "failed": failed, "expired": expired, "odd": oddView(),
	} {
		t.Run(name, func(t *testing.T) {
			w := get(handler(view), http.MethodGet, "/")
			if w.Code != http.StatusOK {
				t.Fatalf("status %d", w.Code)
			}
			golden.Check(t, "testdata/status-"+name+".html", strings.NewReplacer(statusStyle, "", pageScript, "").Replace(w.Body.String()))
			for _, fault := range harm(w.Body.String()) {
				t.Error(fault)
			}
		})
	}
}

var (
	tag       = regexp.MustCompile(`<([a-zA-Z/!][a-zA-Z0-9]*)([^>]*)>`)
	localLink = regexp.MustCompile(`^(\?|\.?/[^/]|data:,$)`)
	attribute = regexp.MustCompile(`^\s+([a-z-]+)(?:="([^"<>]*)")?`)
)

// harm returns the elements and attributes of a page that are not in the
// template, and links that lead outside the exporter and its documentation.
func harm(page string) (faults []string) {
	fault := func(format string, a ...any) { faults = append(faults, fmt.Sprintf(format, a...)) }
	page = strings.Replace(page, "<script>"+pageScript+"</script>", "", 1)
	before, rest, _ := strings.Cut(page, "<style>")
	_, after, found := strings.Cut(rest, "</style>")
	if !found {
		fault("the page has no style")
	}
	elements := strings.Fields("!DOCTYPE html head meta title style body header h1 h2 h3 nav a p b span link form input button main footer article div ol svg rect pre ul li table tr th td dl dt dd details summary")
	for _, m := range tag.FindAllStringSubmatch(before+after, -1) {
		if !slices.Contains(elements, strings.TrimPrefix(m[1], "/")) {
			fault("the page has the element %s", m[0])
		}
		for attributes := m[2]; m[1] != "!DOCTYPE" && attributes != ""; {
			a := attribute.FindStringSubmatch(attributes)
			if a == nil {
				fault("odd attributes in %s", m[0])
				break
			}
			attributes = attributes[len(a[0]):]
			switch a[1] {
			case "href":
				if !localLink.MatchString(a[2]) {
					fault("the page leads to %s", a[2])
				}
			case "class", "lang", "charset", "name", "content", "rel", "role", "type", "value", "placeholder", "id", "hidden",
				"aria-label", "aria-sort", "aria-current", "aria-hidden", "data-refresh", "data-current-ms", "data-key", "data-label", "colspan", "tabindex", "x", "width", "height":
			default:
				fault("the page has the attribute %s", a[0])
			}
		}
	}
	return faults
}

// harm detects injected markup.
func TestInjectedMarkupIsDetected(t *testing.T) {
	for _, markup := range []string{
		`<script>`, `<img src=x>`, `<b onclick="x">`, `<a href="https://elsewhere/">`, `<a href="//elsewhere">`, `<a href=javascript:x>`, `<svg/onload=x>`,
	} {
		if harm("<style></style>"+markup) == nil {
			t.Errorf("%s is taken for harmless", markup)
		}
	}
}

// The Content-Security-Policy of every page forbids external resources and
// allows the stylesheet only by its hash.
func TestStatusHeaders(t *testing.T) {
	for _, path := range []string{"/", "/config", "/api/report"} {
		h := get(handler(heldView()), http.MethodGet, path).Header()
		policy := h.Get("Content-Security-Policy")
		if !strings.HasPrefix(policy, "default-src 'none'; style-src 'sha256-") || strings.Contains(policy, "unsafe") {
			t.Errorf("%s has the policy %q", path, policy)
		}
		for name, want := range map[string]string{"X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer", "Cache-Control": "no-store"} {
			if got := h.Get(name); got != want {
				t.Errorf("%s: %s is %q, want %q", path, name, got, want)
			}
		}
	}
	// html/template must leave the stylesheet unchanged, or the hash would not
	// match.
	if page := get(handler(aView()), http.MethodGet, "/").Body.String(); !strings.Contains(page, "<style>"+statusStyle+"</style>") {
		t.Error("the style in the page is not the one that is allowed")
	}
	if strings.Contains(statusStyle, "url(") || strings.Contains(statusStyle, "@import") {
		t.Error("the style loads something")
	}
}

// Every page stays small on a large cluster, and names stay text.
func TestStatusPagesOfALargeCluster(t *testing.T) {
	h := handler(largeView())
	for query, want := range map[string]string{
		"": "Show all 400", "view=partitions&page=2": "Page 2 of 100", "view=topics": "shop.orders.039", "view=incidents": "checkout-sink-27",
		"view=exporter": "12 complete", "transaction=checkout-sink-3": "two-phase sink", "topic=shop.orders.249": "&lt;script&gt;",
		"group=" + url.QueryEscape(oddNames[1]): "&lt;img", "q=nobody": "Nothing matches",
	} {
		page := get(h, http.MethodGet, "/?"+query).Body.String()
		if !strings.Contains(page, want) || len(page) > 100_000 || harm(page) != nil {
			t.Errorf("%q: want %q; %d bytes, faults %q", query, want, len(page), harm(page))
		}
	}
}

func TestStatusPageRefreshes(t *testing.T) {
	for query, want := range map[string]int{"": 0, "?refresh=10": 10, "?refresh=0": 0, "?refresh=-1": 0, "?refresh=3601": 0, "?refresh=x": 0} {
		checkPageSays(t, statusOf(aView()), "/"+query, fmt.Sprintf(`data-refresh="%d"`, want))
	}
}

// The report is the one that diagnose prints.
func TestReportAsJSON(t *testing.T) {
	view := heldView()
	w := get(handler(view), http.MethodGet, "/api/report")
	var want bytes.Buffer
	if err := statusOf(view).Report().JSON(&want); err != nil {
		t.Fatal(err)
	}
	if w.Code != 200 || w.Header().Get("Content-Type") != "application/json" || w.Body.String() != want.String() {
		t.Errorf("%d %s %s", w.Code, w.Header().Get("Content-Type"), w.Body)
	}
}

func TestConfigurationPage(t *testing.T) {
	s := statusOf(aView())
	s.Configuration = func(io.Writer) error { return errors.New("secret") }
	if w := get(NewStatus(s), http.MethodGet, "/config"); w.Code != 500 || strings.Contains(w.Body.String(), "secret") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	s.Configuration = nil
	if w := get(NewStatus(s), http.MethodGet, "/config"); w.Code != 404 {
		t.Errorf("%d", w.Code)
	}
	if page := get(NewStatus(s), http.MethodGet, "/").Body.String(); strings.Contains(page, "/config") {
		t.Error("the page leads to a configuration that is not there")
	}
}

// The page of each subject explains the transaction that blocks it.
func TestSubjectPagesExplainTheBlocker(t *testing.T) {
	view := heldView()
	headline := "<b>" + html.EscapeString(diagnose.Title(statusOf(view).Report().Transactions[0].Partitions[0].Headline))
	for _, query := range []string{"group=billing", "topic=orders", "transaction=billing-7"} {
		page := get(handler(view), http.MethodGet, "/?"+query).Body.String()
		for _, want := range []string{headline, "Not read yet. The exporter reads it", "lso-exporter repair", ">Runbook<"} {
			if !strings.Contains(page, want) {
				t.Errorf("%s: the page lacks %q", query, want)
			}
		}
		if got := strings.Contains(page, "Group reports on"); got != (query == "topic=orders") {
			t.Errorf("%s: shows the stopped group's finding: %v", query, got)
		}
	}
}

// A command that runs into its step's text cannot be copied.
func TestAStepShowsItsCommandSeparately(t *testing.T) {
	var page strings.Builder
	advice := diagnose.Transaction{Remedy: []string{"Try this.\nrepair --topic '<t>'", "Wait."}}
	if err := templates.ExecuteTemplate(&page, "advice", advice); err != nil {
		t.Fatal(err)
	}
	if want := "<li>Try this.<div class=\"command\"><pre tabindex=\"0\">repair --topic &#39;&lt;t&gt;&#39;</pre><button type=\"button\">Copy</button></div></li><li>Wait.</li>"; !strings.Contains(page.String(), want) {
		t.Errorf("the page lacks %s:\n%s", want, &page)
	}
}
