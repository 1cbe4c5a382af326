// Package api provides the paged lists behind /api/v1 and the status page. It reads
// only the last view. An unknown value is nil, and absent in JSON.
package api

import (
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

// Snapshot is the data of one request.
type Snapshot struct {
	// Selection restricts the status and every list. Report and Alerts are those of the selection.
	Selection diagnose.Selection
	// View and Report are nil if there is no fresh data. NotReady then says why.
	View     *lag.View
	Report   *diagnose.Report
	NotReady string
	History  []incident.Incident
	// Applications are the declared ones, which are known without fresh data too.
	Applications []lag.Application
	// DroppedIncidents had an alert, and have left the history.
	DroppedIncidents int
	// Alerts are known after a failed sweep too, because nothing shows that they have ended.
	Alerts []diagnose.Alert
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

func seconds(o lag.OptionalInt[time.Duration]) *float64 {
	if d, known := o.Get(); known {
		return new(d.Seconds())
	}
	return nil
}
