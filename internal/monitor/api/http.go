package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// parameters are those that each route applies.
var parameters = map[string]string{
	"status":       "",
	"alerts":       "q topic group transaction sort page limit",
	"transactions": "q topic group transaction sort page limit",
	"groups":       "q topic group sort page limit",
	"topics":       "q topic sort page limit",
	"partitions":   "q topic group transaction sort page limit",
	"conditions":   "q topic group sort page limit",
	"incidents":    "q topic group transaction sort page limit",
}

// checkParameters rejects a query of which some part would be ignored.
func checkParameters(values url.Values, allowed []string) error {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		switch {
		case !slices.Contains(allowed, key):
			return fmt.Errorf("unknown parameter %q: this route accepts %s", key, cmp.Or(strings.Join(allowed, ", "), "none"))
		case len(values[key]) > 1:
			return fmt.Errorf("repeated parameter %q: pass it once", key)
		}
	}
	return nil
}

// ServeHTTP serves the route /api/v1/{list}, and a JSON error for any other.
func (s Snapshot) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	list := r.PathValue("list")
	allowed, found := parameters[list]
	switch err := checkParameters(r.URL.Query(), strings.Fields(allowed)); {
	case !found:
		Fail(w, http.StatusNotFound, errors.New("unknown route: use /api/v1/ followed by status, alerts, conditions, transactions, groups, topics, partitions, incidents or proofs"))
	case err != nil:
		Fail(w, http.StatusBadRequest, err)
	case list == "status":
		respond(w, http.StatusOK, s.Status())
	case list == "incidents":
		serveList(w, r, s.Incidents)
	case list == "alerts" && (s.View != nil || len(s.Alerts) > 0):
		serveList(w, r, s.pageOfAlerts)
	case s.View == nil:
		Fail(w, http.StatusServiceUnavailable, errors.New(s.NotReady))
	case list == "conditions":
		serveList(w, r, s.Conditions)
	case list == "transactions":
		serveList(w, r, s.Transactions)
	case list == "groups":
		serveList(w, r, s.Groups)
	case list == "topics":
		serveList(w, r, s.Topics)
	case list == "partitions":
		serveList(w, r, s.Partitions)
	}
}

func serveList[T any](w http.ResponseWriter, r *http.Request, list func(Query) (*Page[T], error)) {
	var page *Page[T]
	q, err := ParseQuery(r.URL.Query())
	if err == nil {
		page, err = list(q)
	}
	if err != nil {
		Fail(w, http.StatusBadRequest, err)
		return
	}
	respond(w, http.StatusOK, page)
}

// Fail sends an error as JSON.
func Fail(w http.ResponseWriter, status int, err error) {
	respond(w, status, map[string]string{"error": err.Error()})
}

func respond[T any](w http.ResponseWriter, status int, body T) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client has gone
}
