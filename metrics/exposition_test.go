package metrics

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/internal/version"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
)

// at returns an exposition whose clock is fixed at the given time after
// sweepEnd.
func at(age time.Duration, options Options) *Exposition {
	options.Now = func() time.Time { return sweepEnd.Add(age) }
	return NewExposition(options)
}

// judged returns what a new exporter with default settings decides about a view.
func judged(view *lag.View) judge.Result { return judge.New(judge.Options{}).Next(view) }

// scrape sends a request with the given Accept and Accept-Encoding headers.
func scrape(t *testing.T, h http.Handler, target, accept, encoding string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, target, nil)
	r.Header.Set("Accept", accept)
	r.Header.Set("Accept-Encoding", encoding)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	if w.Code != http.StatusOK {
		t.Fatalf("status %d: %s", w.Code, w.Body)
	}
	return w
}

func text(t *testing.T, h http.Handler) string {
	t.Helper()
	return scrape(t, h, "/metrics", "text/plain", "").Body.String()
}

// ofKafka keeps the lines of Kafka metrics.
func ofKafka(page string) string {
	var kept []string
	for line := range strings.Lines(page) {
		if strings.HasPrefix(strings.TrimPrefix(strings.TrimPrefix(line, "# HELP "), "# TYPE "), "kafka_") {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept, "")
}

func TestPage(t *testing.T) {
	e := at(0, Options{Cluster: "blue", Build: version.Build{Version: "v1.2.3", Revision: "abcdef", GoVersion: "go1.26"}, Fingerprint: "0123456789ab"})
	e.Self.Request("Metadata", -2147483648, 3*time.Millisecond, "")
	e.Self.Request("ListOffsets", 1, 2*time.Millisecond, "")
	e.Self.Request("ListOffsets", 2, time.Second, lag.MissTimeout)
	e.Self.ReadGap(400 * time.Microsecond)
	e.Self.Collector("offsets", false, 80*time.Millisecond)
	e.Self.Collector("groups", true, 20*time.Millisecond)
	e.Self.Errors(lag.MissNoLeader, 1)
	e.Self.Sweep("partial", 100*time.Millisecond)
	e.Self.Sweep("skipped", 0)
	e.Publish(judged(aView()))
	golden.Check(t, "testdata/page.txt", text(t, e))
}

func TestScrapeWithoutView(t *testing.T) {
	golden.Check(t, "testdata/page_without_view.txt", text(t, at(0, Options{})))
}

func TestLint(t *testing.T) {
	e := at(0, Options{Cluster: "blue"})
	e.Self.Request("Metadata", 1, time.Millisecond, "")
	e.Self.Collector("offsets", true, time.Millisecond)
	e.Publish(judged(aView()))
	families, done, err := e.Gather()
	defer done()
	if err != nil {
		t.Fatal(err)
	}
	problems, err := promlint.NewWithMetricFamilies(families).Lint()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		t.Errorf("%s: %s", p.Metric, p.Text)
	}
}

// Every encoding that is written directly decompresses to the same text that
// promhttp produces.
func TestEncodingsAgreeWithPromhttp(t *testing.T) {
	formats := []string{
		"text/plain",
		"",
		"application/openmetrics-text;version=1.0.0",
		"application/openmetrics-text;version=0.0.1;q=0.5,text/plain;q=0.1",
		"application/openmetrics-text;version=1.0.0;escaping=underscores",
		"application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited",
		"application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=text",
		"application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=compact-text",
	}
	encodings := map[string]bool{
		"": false, "identity": false, "gzip": true, "zstd, gzip;q=0.5": true, "*": true,
		"gzip;q=0": false, "gzip; q=0, *": false, "*;q=0": false, "deflate, br": false,
	}
	for name, view := range map[string]*lag.View{"view": aView(), "no view": nil} {
		e := at(0, Options{Cluster: "blue"})
		if view != nil {
			e.Publish(judged(view))
		}
		reference := promhttp.HandlerForTransactional(e, promhttp.HandlerOpts{EnableOpenMetrics: true, DisableCompression: true})
		for _, accept := range formats {
			for encoding, compressed := range encodings {
				t.Run(fmt.Sprintf("%s/%s/%s", name, accept, encoding), func(t *testing.T) {
					if accept != formats[0] && encoding != "gzip" {
						matrix.SkipUnlessFull(t)
					}
					want := scrape(t, reference, "/metrics", accept, "")
					got := scrape(t, e, "/metrics", accept, encoding)
					if g, w := got.Header().Get("Content-Type"), want.Header().Get("Content-Type"); g != w {
						t.Errorf("content type %q, want %q", g, w)
					}
					body := got.Body.Bytes()
					if g := got.Header().Get("Content-Encoding") == "gzip"; g != compressed {
						t.Fatalf("compressed %v, want %v", g, compressed)
					}
					if compressed {
						body = gunzip(t, body)
					}
					if accept != formats[len(formats)-2] && accept != formats[len(formats)-1] {
						if !bytes.Equal(body, want.Body.Bytes()) {
							t.Errorf("got\n%s\nwant\n%s", body, want.Body)
						}
					} else if squeeze(body) != squeeze(want.Body.Bytes()) { // protobuf's text has random blanks, by design
						t.Errorf("got\n%s\nwant\n%s", body, want.Body)
					}
				})
			}
		}
	}
}

func squeeze(b []byte) string { return strings.Join(strings.Fields(string(b)), "") }

// gunzip decodes a body that must be a single gzip member, because some clients
// read only one.
func gunzip(t *testing.T, b []byte) []byte {
	t.Helper()
	source := bytes.NewReader(b)
	r, err := gzip.NewReader(source)
	if err != nil {
		t.Fatal(err)
	}
	r.Multistream(false)
	plain, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	if source.Len() > 0 {
		t.Fatalf("%d bytes after the first member", source.Len())
	}
	return plain
}

func TestMetricsByName(t *testing.T) {
	e := at(0, Options{})
	e.Publish(judged(aView()))
	got := scrape(t, e, "/metrics?"+url.Values{"name[]": {"kafka_partition_leader", "lso_exporter_groups"}}.Encode(), "text/plain", "").Body.String()
	for _, want := range []string{`kafka_partition_leader{partition="0",topic="orders"} 1`, "lso_exporter_groups 4"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %s", want)
		}
	}
	if n := strings.Count(got, "# TYPE "); n != 2 {
		t.Errorf("%d families, want 2", n)
	}
}

// A view is served for three periods after the last sweep. After that, only the
// exporter's own metrics are served.
func TestExpiry(t *testing.T) {
	ended := fmt.Sprintf("lso_exporter_last_sweep_timestamp_seconds %v\n", float64(sweepEnd.Unix()))
	for age, partitions := range map[time.Duration]int{0: 4, 30 * time.Second: 4, 30*time.Second + 1: 0, time.Hour: 0} {
		e := at(age, Options{})
		e.Publish(judged(aView()))
		page := text(t, e)
		if got := ofKafka(page) != ""; got != (partitions > 0) {
			t.Errorf("after %v, the cluster's metrics are served: %v", age, got)
		}
		for _, line := range []string{fmt.Sprintf("lso_exporter_partitions %d\n", partitions), ended, "lso_exporter_last_sweep_success 0\n"} {
			if !strings.Contains(page, line) {
				t.Errorf("after %v: no %s", age, line)
			}
		}
	}
}

// An empty sweep is published too. Earlier values are now unknown, so their
// series disappear.
func TestFailedSweepShowsNothing(t *testing.T) {
	e := at(0, Options{})
	e.Publish(judged(aView()))
	e.Publish(judged(&lag.View{Ended: sweepEnd, Period: time.Second, Failure: "no broker reachable"}))
	for line := range strings.Lines(ofKafka(text(t, e))) {
		if !strings.Contains(line, "kafka_alert_") { // nothing shows that they have ended
			t.Errorf("still served: %s", line)
		}
	}
	if page := text(t, e); !strings.Contains(page, `lso_exporter_alerts_current{lso_canary="true",shard=""} 0`) {
		t.Errorf("its alerts count as current:\n%s", page)
	}
}

// Deleted groups and topics disappear with the next view. A group without members keeps
// its lag. A scrape shows one view with that view's timestamp, even while others are
// published.
func TestScrapeShowsOneView(t *testing.T) {
	var e *Exposition
	published := 0
	publish := func() {
		published++
		e.Publish(judged(&lag.View{
			Started: sweepEnd, Ended: sweepEnd.Add(time.Duration(published) * time.Second), Period: time.Hour,
			Groups: []lag.GroupView{{Name: strconv.FormatInt(sweepEnd.Unix()+int64(published), 10)}},
		}))
	}
	e = at(0, Options{Process: prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		if published < 5 {
			publish()
		}
		return nil, nil
	})})
	publish()
	families := familiesOf(t, text(t, e))
	ended := families["lso_exporter_last_sweep_timestamp_seconds"].GetMetric()[0].GetGauge().GetValue()
	want := strconv.FormatFloat(ended, 'f', -1, 64)
	group := families["kafka_group_info"].GetMetric()[0].GetLabel()
	if !slices.ContainsFunc(group, func(l *dto.LabelPair) bool { return l.GetName() == "group" && l.GetValue() == want }) {
		t.Errorf("a scrape of %v has the sweep time %s", group, want)
	}
	if published != 5 {
		t.Errorf("%d views were published", published)
	}
}

func TestSeriesEndWithTheirObject(t *testing.T) {
	e := at(0, Options{})
	e.Publish(judged(aView()))
	next := aView()
	next.Topics = next.Topics[:1]
	next.Groups = next.Groups[1:2]
	e.Publish(judged(next))
	page := ofKafka(text(t, e))
	for _, gone := range []string{`kafka_topic_info{internal="false"`, `group="billing"`, `group="refused"`, `kafka_partition_high_watermark{partition="0",topic="orders"}`} {
		if strings.Contains(page, gone) {
			t.Errorf("%s is still there", gone)
		}
	}
	for _, kept := range []string{`kafka_group_members{group="late"} 0`, `kafka_group_partition_hwm_lag{group="late",partition="0",topic="orders"} 240`} {
		if !strings.Contains(page, kept) {
			t.Errorf("%s is not there", kept)
		}
	}
}

// A golden file lists the group metrics of each granularity. The default is PerPartition.
func TestGranularity(t *testing.T) {
	groupMetrics := func(granularity Granularity) string {
		e := at(0, Options{Granularity: granularity})
		e.Publish(judged(aView()))
		var names strings.Builder
		for _, name := range slices.Sorted(maps.Keys(familiesOf(t, text(t, e)))) {
			if strings.HasPrefix(name, "kafka_group_") || strings.HasPrefix(name, "kafka_share_group_") {
				fmt.Fprintln(&names, name)
			}
		}
		return names.String()
	}
	var listing strings.Builder
	for _, granularity := range []Granularity{PerGroup, PerTopic, PerPartition} {
		fmt.Fprintf(&listing, "# %s\n%s", granularity, groupMetrics(granularity))
	}
	golden.Check(t, "testdata/granularities.txt", listing.String())
	if got, want := groupMetrics(""), groupMetrics(PerPartition); got != want {
		t.Errorf("the default granularity shows\n%swant\n%s", got, want)
	}
}

// Disabling a collector removes its metrics and no others.
func TestWithoutCollectors(t *testing.T) {
	all := at(0, Options{})
	all.Publish(judged(aView()))
	for _, collector := range []string{"offsets", "groups", "replicas"} {
		e := at(0, Options{Without: []string{collector}})
		e.Publish(judged(aView()))
		page := familiesOf(t, text(t, e))
		for name := range familiesOf(t, text(t, all)) {
			at := slices.IndexFunc(Catalogue(), func(m Metric) bool { return m.Name == name })
			if got, want := page[name] != nil, Catalogue()[at].Collector != collector; got != want {
				t.Errorf("without %s: %s is shown: %v, want %v", collector, name, got, want)
			}
		}
	}
}

func familiesOf(t *testing.T, page string) map[string]*dto.MetricFamily {
	t.Helper()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(page))
	if err != nil {
		t.Fatal(err)
	}
	return families
}

// Names with unusual characters give parsable responses and round-trip unchanged.
func TestOddNames(t *testing.T) {
	names := []string{
		"", " ", `"`, `\`, `\"`, "\n", `\n`, "\r\n", "\t", "{}", `a="b",c`, "#", "\x00", "\u2028", "ünïcödé", "日本語", "\U0001F600",
		"Source: Custom Source -> Sink: Unnamed-7df19f87deec5680128845fd9a6ca18d-1",
		strings.Repeat("x", 500), strings.Repeat("界", 170), strings.Repeat(`"`, MaxLabelBytes),
		strings.Repeat("x", MaxLabelBytes-1) + "~",
	}
	slices.Sort(names)
	e := at(0, Options{})
	e.Publish(judged(viewOfGroups(names)))
	for _, accept := range []string{"text/plain", string(expfmt.FmtProtoDelim)} {
		got := groupsOn(t, e, accept)
		if !slices.Equal(got, names) {
			t.Errorf("%s: got %q\nwant %q", accept, got, names)
		}
	}
	if page := text(t, e); !strings.Contains(page, `lso_exporter_altered_label_values{label="group"} 0`) {
		t.Error("names that are shown as they are count as altered")
	}
}

// Names that cannot be encoded are sanitized and counted, and stay distinct.
func TestAlteredNames(t *testing.T) {
	long := strings.Repeat("x", MaxLabelBytes+1)
	names := []string{
		long, long + "y", long + "z", strings.Repeat("界", MaxLabelBytes+1),
		"\xff", "\xfe", "a\xffb", "a\xfeb", "a\xff\xffb", "a\uFFFDb", "\xed\xa0\x80", "\xc3(",
	}
	for _, name := range slices.Clone(names) { // a group's real name can equal another's sanitized name
		value, _ := LabelValue(name)
		again, _ := LabelValue(value)
		names = append(names, value, again)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	e := at(0, Options{})
	e.Publish(judged(viewOfGroups(names)))
	for _, accept := range []string{"text/plain", string(expfmt.FmtProtoDelim)} {
		got := groupsOn(t, e, accept)
		if len(got) != len(names) {
			t.Errorf("%s: %d groups, want %d", accept, len(got), len(names))
		}
		if different := slices.Compact(slices.Sorted(slices.Values(got))); len(different) != len(got) {
			t.Errorf("%s: %d of %d groups have different names", accept, len(different), len(got))
		}
		for _, name := range got {
			if n := len(name); n >= 512 {
				t.Errorf("%s: a name of %d bytes", accept, n)
			}
		}
	}
	// Only a\uFFFDb is exported unchanged.
	want := fmt.Sprintf("lso_exporter_altered_label_values{label=\"group\"} %d\n", len(names)-1)
	if page := text(t, e); !strings.Contains(page, want) {
		t.Errorf("no %s", want)
	}
}

// viewOfGroups returns a view of empty, sorted groups.
func viewOfGroups(names []string) *lag.View {
	view := &lag.View{Ended: sweepEnd, Period: time.Second}
	for _, name := range names {
		view.Groups = append(view.Groups, lag.GroupView{Name: name, Coordinator: lag.NoBroker, Members: lag.KnownInt(1)})
	}
	return view
}

// groupsOn lists the groups in a scrape response, in order.
func groupsOn(t *testing.T, e *Exposition, accept string) []string {
	t.Helper()
	w := scrape(t, e, "/metrics", accept, "gzip")
	decoder := expfmt.NewDecoder(bytes.NewReader(gunzip(t, w.Body.Bytes())), expfmt.Format(w.Header().Get("Content-Type")))
	var groups []string
	for {
		var family dto.MetricFamily
		if err := decoder.Decode(&family); err == io.EOF {
			return groups
		} else if err != nil {
			t.Fatal(err)
		}
		if family.GetName() != "kafka_group_members" {
			continue
		}
		for _, m := range family.GetMetric() {
			groups = append(groups, m.GetLabel()[0].GetValue())
		}
	}
}

// Distinct names never map to the same label value.
func TestLabelValuesAreUnique(t *testing.T) {
	const seed = 7
	random := rand.New(rand.NewPCG(seed, seed))
	alphabet := []string{"a", "~", "0", "f", "\xff", "\uFFFD", strings.Repeat("x", 1000), "~0123456789abcdef0123456789abcdef", "界"}
	seen := make(map[string]string)
	add := func(name string) string {
		value, altered := LabelValue(name)
		if other, twice := seen[value]; twice && other != name {
			t.Fatalf("seed %d: %q and %q both give %q", seed, other, name, value)
		}
		if !altered && value != name {
			t.Fatalf("seed %d: %q became %q and counts as unaltered", seed, name, value)
		}
		seen[value] = name
		return value
	}
	for range 20000 {
		var b strings.Builder
		for range random.IntN(5) {
			b.WriteString(alphabet[random.IntN(len(alphabet))])
		}
		add(add(add(b.String())))
	}
}

// Any duplicate in a view violates an invariant.
func TestDuplicatesInAView(t *testing.T) {
	for name, breakIt := range map[string]func(*lag.View){
		"brokers": func(v *lag.View) {
			v.Cluster = lag.Known(lag.Cluster{Brokers: []lag.Broker{{ID: 1}, {ID: 1}}})
		},
		"topics":              func(v *lag.View) { v.Topics[1].Name = v.Topics[0].Name },
		"partitions":          func(v *lag.View) { v.Topics[1].Partitions[2].Number = 1 },
		"groups":              func(v *lag.View) { v.Groups[0], v.Groups[1] = v.Groups[1], v.Groups[0] },
		"topics of a group":   func(v *lag.View) { v.Groups[0].Topics = append(v.Groups[0].Topics, v.Groups[0].Topics[0]) },
		"partitions of group": func(v *lag.View) { v.Groups[0].Topics[0].Partitions[1].Partition = 0 },
	} {
		t.Run(name, func(t *testing.T) {
			view := aView()
			breakIt(view)
			defer func() {
				if recover() == nil {
					t.Error("published")
				}
			}()
			at(0, Options{}).Publish(judged(view))
		})
	}
}

func TestExpiredViewIsNotASuccess(t *testing.T) {
	for age, want := range map[time.Duration]string{0: "1", time.Hour: "0"} {
		e, view := at(age, Options{}), aView()
		view.Missed = nil
		e.Publish(judged(view))
		if !strings.Contains(text(t, e), "\nlso_exporter_last_sweep_success "+want) {
			t.Errorf("after %v: want last_sweep_success %s", age, want)
		}
	}
}

// Views may be published while scrapes are served.
func TestPublishWhileServing(t *testing.T) {
	e := at(0, Options{})
	e.Publish(judged(aView()))
	var wait sync.WaitGroup
	for i := range 4 {
		wait.Go(func() {
			for range 50 {
				switch i {
				case 0:
					e.Publish(judged(aView()))
				case 1:
					e.Self.Request("ListOffsets", 1, time.Millisecond, "")
					text(t, e)
				default:
					page := string(gunzip(t, scrape(t, e, "/metrics", "application/openmetrics-text;version=1.0.0", "gzip").Body.Bytes()))
					if !strings.HasSuffix(page, "# EOF\n") || strings.Count(page, "# EOF") != 1 {
						t.Error("the page does not end")
					}
				}
			}
		})
	}
	wait.Wait()
}
