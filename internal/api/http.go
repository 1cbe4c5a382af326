package api

import (
	"encoding/json"
	"errors"
	"net/http"
)

// ServeHTTP serves the route /api/v1/{list}.
func (s Snapshot) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch list := r.PathValue("list"); {
	case list == "status":
		respond(w, http.StatusOK, s.Status())
	case list == "incidents":
		serveList(w, r, s.Incidents)
	case s.View == nil:
		fail(w, http.StatusServiceUnavailable, errors.New(s.NotReady))
	case list == "transactions":
		serveList(w, r, s.Transactions)
	case list == "groups":
		serveList(w, r, s.Groups)
	case list == "topics":
		serveList(w, r, s.Topics)
	case list == "partitions":
		serveList(w, r, s.Partitions)
	default:
		fail(w, http.StatusNotFound, errors.New("unknown route: use status, transactions, groups, topics, partitions or incidents"))
	}
}

func serveList[T any](w http.ResponseWriter, r *http.Request, list func(Query) (*Page[T], error)) {
	var page *Page[T]
	q, err := ParseQuery(r.URL.Query())
	if err == nil {
		page, err = list(q)
	}
	if err != nil {
		fail(w, http.StatusBadRequest, err)
		return
	}
	respond(w, http.StatusOK, page)
}

func fail(w http.ResponseWriter, status int, err error) {
	respond(w, status, map[string]string{"error": err.Error()})
}

func respond[T any](w http.ResponseWriter, status int, body T) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client has gone
}
