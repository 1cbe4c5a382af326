package app

import (
	"net/http"
	"net/http/pprof"
)

// withProfiles adds Go's profiles to routes. It omits the command line, which the
// profiles do not need.
func withProfiles(routes http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", routes)
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	return mux
}
