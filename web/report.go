package web

import (
	"net/http"
	"net/url"

	"github.com/lso-exporter/lso-exporter/diagnose"
)

func (s *Status) serveReport(w http.ResponseWriter, r *http.Request) {
	if name := r.URL.Query().Get("cluster"); name != "" && name != s.Cluster {
		unknownCluster(w, name, *s)
		return
	}
	reportQueue.serve(w, r, s.renderReport)
}

func (s *Status) renderReport(w http.ResponseWriter, r *http.Request) {
	report := s.Report()
	if selection, selects := selectionOf(r.URL.Query()); selects && s.ReportOn != nil {
		report = s.ReportOn(selection)
	}
	if view := s.View(); report == nil || view != nil && view.Expired(s.Now()) {
		http.Error(w, s.snapshot().NotReady, http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := report.JSON(w); err != nil { // it writes all or nothing, so megabytes need no second buffer
		http.Error(w, "failed to render the response", http.StatusInternalServerError)
	}
}

// selectionOf returns the selection of a report, and whether the query has one.
func selectionOf(q url.Values) (s diagnose.Selection, selects bool) {
	s = diagnose.Selection{Groups: q["group"], Topics: q["topic"], TransactionalIDs: q["transaction"], Applications: q["application"]}
	return s, s.Narrowed()
}
