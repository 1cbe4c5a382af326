package web

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/diagnose/setup"
	"github.com/lso-exporter/lso-exporter/diagnose/suggest"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/api"
	"github.com/lso-exporter/lso-exporter/web/incident"
	"github.com/lso-exporter/lso-exporter/web/recent"
)

// Status holds the sources of the status page and its API.
type Status struct {
	// Cluster is the configured name, or empty. Brokers are the bootstrap servers.
	Cluster string
	Brokers []string
	Version string
	// View returns the last view and Report its report. Both return nil before the
	// first sweep.
	View   func() *lag.View
	Report func() *diagnose.Report
	// ReportOn returns the report for a selection, or nil before the first sweep. If it is
	// nil, every selection gets the report on the whole cluster.
	ReportOn func(diagnose.Selection) *diagnose.Report
	// ApplicationOf is that of [diagnose.Selection]. It may be nil.
	ApplicationOf func(group string) string
	// SeriesAdvice returns a note on the number of series, or "". It may be nil.
	SeriesAdvice func() string
	// UnappliedPatterns returns a sentence for each configured pattern that applies to no group. It may be nil.
	UnappliedPatterns func() []string
	// Incidents returns the recent incidents. It may be nil.
	Incidents func() []incident.Incident
	// DroppedIncidents counts those with an alert that Incidents no longer returns. It may be nil.
	DroppedIncidents func() int
	// Proofs returns the encoded proofs on the hangs of a topic and a partition. An empty topic
	// and a negative partition select all. It may be nil.
	Proofs func(topic string, partition int32) iter.Seq[[]byte]
	// Recent returns the recent lag of a group on a topic. It may be nil.
	Recent func(group, topic string) []recent.Point
	// Setup asks Kafka which incidents page. Nil disables its route and its page.
	Setup func(context.Context) *setup.Report
	// Suggest returns the entries that the configuration lacks. Nil disables its route.
	Suggest func(*lag.View) suggest.Suggestion
	// Activity counts sweeps and errors.
	Activity *Activity
	// TelemetryPath is the route of the metrics.
	TelemetryPath string
	// Configuration writes the configuration without secrets. Nil disables its route.
	Configuration func(io.Writer) error
	// Now is the clock by which views expire. Default: time.Now.
	Now func() time.Time
}

// statusPaths are the routes of NewStatus.
var statusPaths = []string{"/{$}", "/config", "/api/"}

// NewStatus returns the handler of these routes:
//
//	/             the status pages, selected by query parameters
//	/api/v1/…     their data as paged JSON
//	/api/report   the report, as "lso-exporter diagnose --output=json" prints it
//	/api/setup    which incidents page, as "lso-exporter diagnose --setup --output=json" prints it
//	/config       the configuration in effect
//
// Its links are relative, so it works under any path prefix.
func NewStatus(s Status) http.Handler {
	if s.Now == nil {
		s.Now = time.Now
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", s.servePage)
	mux.HandleFunc("GET /api/report", s.serveReport)
	if s.Setup != nil {
		mux.HandleFunc("GET /api/setup", s.serveSetup)
	}
	if s.Suggest != nil {
		mux.HandleFunc("GET /api/suggestion", s.serveSuggestion)
	}
	mux.Handle("GET /api/v1/proofs", api.Proofs(s.Proofs))
	for _, pattern := range []string{"GET /api/v1/{list}", "GET /api/"} {
		mux.HandleFunc(pattern, s.serveList)
	}
	if s.Configuration != nil {
		mux.HandleFunc("GET /config", func(w http.ResponseWriter, _ *http.Request) { render(w, "text/plain; charset=utf-8", s.Configuration) })
	}
	return secured(withValidQuery(mux))
}

// maxQueryBytes limits a request's parameters, because each name is compared with every row, and a page
// repeats them in its links. It holds 60 topic names of the greatest length.
const maxQueryBytes = 16 << 10

// withValidQuery refuses a query that is too long, or of which some part cannot be decoded. That part
// would be ignored, and the answer would be about another selection.
func withValidQuery(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		refuse := func(status int, err error) {
			if strings.HasPrefix(r.URL.Path, "/api/") {
				api.Fail(w, status, err)
			} else {
				plain(w, status, err.Error())
			}
		}
		if size := len(r.URL.RawQuery); size > maxQueryBytes {
			refuse(http.StatusRequestURITooLong, fmt.Errorf("the query has %d bytes: the limit is %d KiB", size, maxQueryBytes>>10))
		} else if _, err := url.ParseQuery(r.URL.RawQuery); err != nil {
			refuse(http.StatusBadRequest, fmt.Errorf("invalid query: %w", err))
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

// secured adds the headers that restrict what a browser may do with a response.
func secured(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", statusPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

// snapshot returns the current data on the whole cluster.
func (s *Status) snapshot() api.Snapshot { return s.snapshotOf(nil) }

// snapshotOf returns the current data on a query's selection. It omits a view that has expired or is
// empty because the sweep failed.
func (s *Status) snapshotOf(query url.Values) api.Snapshot {
	selection := s.selectionOf(query)
	view, report, now := s.View(), s.reportOn(selection), s.Now()
	snapshot := api.Snapshot{Selection: selection, NotReady: inOneLine(NotReady(view, now))}
	if view != nil {
		snapshot.Applications = view.Applications
	}
	if s.Incidents != nil {
		snapshot.History = s.Incidents()
	}
	if s.DroppedIncidents != nil {
		snapshot.DroppedIncidents = s.DroppedIncidents()
	}
	if view != nil && report != nil && !view.Expired(now) {
		snapshot.Alerts = report.Alerts
	}
	if view == nil || report == nil || view.Expired(now) || view.Failure != "" {
		snapshot.NotReady = cmp.Or(snapshot.NotReady, NotReady(nil, now))
	} else {
		snapshot.View, snapshot.Report = view, report
	}
	return snapshot
}

// render sends a whole body or an error. The error's text could hold a secret.
func render(w http.ResponseWriter, contentType string, write func(io.Writer) error) {
	var body bytes.Buffer
	if err := write(&body); err != nil {
		http.Error(w, "failed to render the response", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", contentType)
	_, _ = body.WriteTo(w) // fails only if the client has gone
}

// serveList lets an autoscaler bypass the queue. Its one row needs no report of its own, and its timeout is short.
func (s *Status) serveList(w http.ResponseWriter, r *http.Request) {
	if selection := s.selectionOf(r.URL.Query()); r.PathValue("list") == "groups" && api.IsPair(selection) {
		snapshot := s.snapshot()
		snapshot.Selection = selection
		snapshot.ServeHTTP(w, r)
		return
	}
	pageQueue.serve(w, r, func(w http.ResponseWriter, r *http.Request) { s.snapshotOf(r.URL.Query()).ServeHTTP(w, r) })
}

func (s *Status) servePage(w http.ResponseWriter, r *http.Request) {
	var checked *setup.Report
	if r.URL.Query().Get("view") == "setup" && s.Setup != nil {
		checked = s.Setup(r.Context())
	}
	pageQueue.serve(w, r, func(w http.ResponseWriter, r *http.Request) { s.renderPage(w, r, checked) })
}

func (s *Status) renderPage(w http.ResponseWriter, r *http.Request, checked *setup.Report) {
	p, err := s.newPage(r.URL.Query())
	if err != nil {
		refusePage(w, r.URL.Query(), err)
		return
	}
	p.Setup = checked
	renderHTML(w, http.StatusOK, "status.html", p)
}

// refusePage says what is wrong with a page's parameters, and links to the page of its selection.
func refusePage(w http.ResponseWriter, query url.Values, err error) {
	instead := links{query}
	for _, key := range []string{"sort", "page", "limit", "q"} {
		instead = instead.with(key, "")
	}
	renderHTML(w, http.StatusBadRequest, "refused.html", struct {
		links
		Reason, Instead string
	}{instead, err.Error(), instead.With("view", "")})
}

func (s *Status) serveSetup(w http.ResponseWriter, r *http.Request) {
	if name := r.URL.Query().Get("cluster"); name != "" && name != s.Cluster {
		unknownCluster(w, name, *s)
		return
	}
	render(w, "application/json", func(w io.Writer) error { return json.NewEncoder(w).Encode(s.Setup(r.Context())) })
}

// unknownCluster responds to a request for another cluster with the names of the monitored ones.
func unknownCluster(w http.ResponseWriter, name string, monitored ...Status) {
	var names []string
	for _, s := range monitored {
		names = append(names, cmp.Or(s.Cluster, "one cluster without a name"))
	}
	http.Error(w, "unknown cluster "+oneLine(name)+": this exporter monitors "+strings.Join(names, ", "), http.StatusNotFound)
}
