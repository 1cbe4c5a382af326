// Package api provides the paged lists behind /api/v1 and the status page. It reads
// only the last view. An unknown value is nil, and absent in JSON.
package api

import (
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/incident"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Snapshot is the data of one request.
type Snapshot struct {
	// View and Report are nil if there is no fresh data. NotReady then says why.
	View     *lag.View
	Report   *diagnose.Report
	NotReady string
	History  []incident.Incident
}

// Status is the overall result.
type Status struct {
	Status  diagnose.Status   `json:"status"`
	Summary string            `json:"summary"`
	At      time.Time         `json:"at,omitzero"`
	Cluster *diagnose.Cluster `json:"cluster,omitempty"`
}

// Status returns the overall result. An exporter that is not ready is never healthy.
func (s Snapshot) Status() Status {
	if s.NotReady != "" {
		return Status{Status: diagnose.Unknown, Summary: s.NotReady}
	}
	return Status{s.Report.Status, s.Report.Summary, s.Report.At, &s.Report.Cluster}
}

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

func pointer[T any](o lag.Optional[T]) *T {
	if v, known := o.Get(); known {
		return &v
	}
	return nil
}

func seconds(o lag.Optional[time.Duration]) *float64 {
	if d, known := o.Get(); known {
		return new(d.Seconds())
	}
	return nil
}
