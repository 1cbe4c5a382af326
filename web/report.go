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
	report := s.reportOn(s.selectionOf(r.URL.Query()))
	if view := s.View(); report == nil || view != nil && view.Expired(s.Now()) {
		http.Error(w, s.snapshot().NotReady, http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := report.JSON(w); err != nil { // it writes all or nothing, so megabytes need no second buffer
		http.Error(w, "failed to render the response", http.StatusInternalServerError)
	}
}

// reportOn returns the report on a selection, or nil before the first sweep.
func (s *Status) reportOn(selection diagnose.Selection) *diagnose.Report {
	if selection.Narrowed() && s.ReportOn != nil {
		return s.ReportOn(selection)
	}
	return s.Report()
}

// selectionOf returns the names that a query selects.
func (s *Status) selectionOf(q url.Values) diagnose.Selection {
	return diagnose.Selection{
		Groups: q["group"], Topics: q["topic"], TransactionalIDs: q["transaction"],
		Applications: q["application"], Teams: q["team"], ApplicationOf: s.ApplicationOf,
	}
}
