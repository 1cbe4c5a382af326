package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// selectors are the parameters of a selection. Only they may be repeated.
var selectors = []string{"group", "topic", "transaction", "application", "team"}

// lists are the routes that take listParameters besides the selectors.
var (
	lists          = []string{"alerts", "conditions", "transactions", "groups", "topics", "partitions", "incidents"}
	listParameters = []string{"q", "sort", "page", "limit"}
)

// checkParameters rejects a query of which some part would be ignored.
func checkParameters(values url.Values, single, repeatable []string) error {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		switch {
		case slices.Contains(repeatable, key):
		case !slices.Contains(single, key):
			return fmt.Errorf("unknown parameter %q: this route accepts %s", key, strings.Join(slices.Concat(repeatable, single), ", "))
		case len(values[key]) > 1:
			return fmt.Errorf("repeated parameter %q: pass it once", key)
		}
	}
	return nil
}

// ServeHTTP serves the route /api/v1/{list}, and a JSON error for any other.
func (s Snapshot) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	list := r.PathValue("list")
	var single []string
	if list != "status" {
		single = listParameters
	}
	switch err := checkParameters(r.URL.Query(), single, selectors); {
	case list != "status" && !slices.Contains(lists, list):
		Fail(w, http.StatusNotFound, fmt.Errorf("unknown route: use /api/v1/ followed by status, %s or proofs", strings.Join(lists, ", ")))
	case err != nil:
		Fail(w, http.StatusBadRequest, err)
	case list == "status":
		respond(w, http.StatusOK, s.Status())
	case list == "incidents":
		serveList(w, r, s, s.Incidents)
	case list == "alerts" && (s.View != nil || len(s.Alerts) > 0):
		serveList(w, r, s, s.pageOfAlerts)
	case s.View == nil:
		Fail(w, http.StatusServiceUnavailable, errors.New(s.NotReady))
	case list == "conditions":
		serveList(w, r, s, s.Conditions)
	case list == "transactions":
		serveList(w, r, s, s.Transactions)
	case list == "groups":
		serveList(w, r, s, s.groupsOrPair)
	case list == "topics":
		serveList(w, r, s, s.Topics)
	case list == "partitions":
		serveList(w, r, s, s.Partitions)
	}
}

func serveList[T any](w http.ResponseWriter, r *http.Request, s Snapshot, list func(Query) (*Page[T], error)) {
	var page *Page[T]
	q, err := ParseQuery(r.URL.Query())
	if err == nil {
		page, err = list(q)
	}
	if err != nil {
		Fail(w, http.StatusBadRequest, err)
		return
	}
	if s.Report != nil {
		page.NotFound = s.Report.NotFound()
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
