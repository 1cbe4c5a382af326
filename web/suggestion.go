package web

import (
	"encoding/json"
	"io"
	"net/http"
)

// serveSuggestion responds only with a fresh view, because an old one would suggest groups that have ended.
func (s *Status) serveSuggestion(w http.ResponseWriter, r *http.Request) {
	if name := r.URL.Query().Get("cluster"); name != "" && name != s.Cluster {
		unknownCluster(w, name, *s)
		return
	}
	reportQueue.serve(w, r, func(w http.ResponseWriter, _ *http.Request) {
		view := s.View()
		if reason := NotReady(view, s.Now()); reason != "" {
			http.Error(w, oneLine(reason), http.StatusServiceUnavailable)
			return
		}
		render(w, "application/json", func(w io.Writer) error { return json.NewEncoder(w).Encode(s.Suggest(view)) })
	})
}
