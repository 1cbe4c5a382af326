package web

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/web/api"
)

// Cluster holds the sources of one cluster's routes.
type Cluster struct {
	Status  Status
	Metrics http.Handler
}

func (c Cluster) handler() http.Handler {
	return NewHandler(Options{Metrics: c.Metrics, TelemetryPath: c.Status.TelemetryPath, View: c.Status.View, Status: NewStatus(c.Status), Now: c.Status.Now})
}

// NewClustersHandler returns the routes of a process with at least one cluster. With
// several, each has its routes under /clusters/NAME/, and metrics serves them all.
func NewClustersHandler(clusters []Cluster, metrics http.Handler) http.Handler {
	if len(clusters) == 1 {
		return clusters[0].handler()
	}
	var all fleet
	handlers := make(map[string]http.Handler)
	for _, c := range clusters {
		if c.Status.Now == nil {
			c.Status.Now = time.Now
		}
		all, handlers[c.Status.Cluster] = append(all, c.Status), c.handler()
	}
	mux := http.NewServeMux()
	mux.Handle("GET "+all[0].TelemetryPath, metrics)
	mux.Handle("GET /healthz", handlers[all[0].Cluster])
	handleManual(mux, all[0].TelemetryPath)
	mux.HandleFunc("GET /readyz", all.serveReadiness)
	mux.Handle("GET /{$}", secured(withValidQuery(http.HandlerFunc(all.serveIndex))))
	mux.Handle("GET /api/", withValidQuery(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { reportQueue.serve(w, r, all.serveAPI) })))
	mux.HandleFunc("GET /clusters/{name}/{route...}", func(w http.ResponseWriter, r *http.Request) {
		h, found := handlers[r.PathValue("name")]
		if !found {
			unknownCluster(w, r.PathValue("name"), all...)
			return
		}
		r = r.Clone(r.Context())
		r.URL.Path, r.URL.RawPath = "/"+r.PathValue("route"), ""
		h.ServeHTTP(w, r)
	})
	return mux
}

// serveAPI responds to a request that names no cluster.
func (f fleet) serveAPI(w http.ResponseWriter, r *http.Request) {
	if name, found := f.onlyHeldBack(r); found {
		// http.Redirect would make it absolute, which breaks under a path prefix.
		w.Header().Set("Location", "../clusters/"+url.PathEscape(name)+"/api/report?"+r.URL.RawQuery)
		w.WriteHeader(http.StatusTemporaryRedirect)
		return
	}
	api.Fail(w, http.StatusNotFound, errors.New("this exporter monitors several clusters: use /clusters/NAME/api/"))
}

// onlyHeldBack returns the one cluster in which a report's selection exists and is held back. Another
// cluster can have a problem on a topic of the same name, without having the named group.
func (f fleet) onlyHeldBack(r *http.Request) (name string, found bool) {
	query := r.URL.Query()
	if r.URL.Path != "/api/report" || query.Get("cluster") != "" {
		return "", false
	}
	var held []string
	for _, s := range f {
		selection := s.selectionOf(query)
		if s.ReportOn == nil || !selection.Narrowed() {
			continue
		}
		if report := s.ReportOn(selection); report != nil && report.Status == diagnose.HeldBack && report.NotFound() == nil {
			held = append(held, s.Cluster)
		}
	}
	if len(held) != 1 {
		return "", false
	}
	return held[0], true
}

// fleet serves the routes that cover all clusters.
type fleet []Status

// serveReadiness reports ready while any cluster is. Otherwise one failed cluster
// would take the metrics of the others out of service.
func (f fleet) serveReadiness(w http.ResponseWriter, _ *http.Request) {
	status, word, lines := http.StatusServiceUnavailable, "not ready", ""
	for _, s := range f {
		reason := NotReady(s.View(), s.Now())
		if reason == "" {
			status, word = http.StatusOK, "ready"
		}
		lines += "\n" + s.Cluster + ": " + cmp.Or(inOneLine(reason), "ready")
	}
	plain(w, status, word+lines)
}

// serveIndex queues only a selection, because that needs reports of its own.
func (f fleet) serveIndex(w http.ResponseWriter, r *http.Request) {
	if f[0].selectionOf(r.URL.Query()).Narrowed() {
		pageQueue.serve(w, r, f.renderIndex)
	} else {
		f.renderIndex(w, r)
	}
}

// renderIndex shows the status of a selection in each cluster.
func (f fleet) renderIndex(w http.ResponseWriter, r *http.Request) {
	type row struct {
		Name, URL string
		Result    api.Status
		freshness
	}
	var index struct {
		Subject   string
		Rows      []row
		Freshness freshness // of the row that is old first
	}
	query, page := r.URL.Query(), "/"
	if index.Subject = describeSelection(f[0].selectionOf(query)); index.Subject != "" {
		page += "?" + query.Encode()
	}
	for _, s := range f {
		fresh := freshnessOf(s.View(), s.Now())
		index.Rows = append(index.Rows, row{s.Cluster, "./clusters/" + url.PathEscape(s.Cluster) + page, s.snapshotOf(query).Status(), fresh})
	}
	index.Freshness = slices.MinFunc(index.Rows, func(a, b row) int { return cmp.Compare(a.CurrentFor, b.CurrentFor) }).freshness
	renderHTML(w, http.StatusOK, "clusters.html", index)
}
