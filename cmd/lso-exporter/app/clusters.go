package app

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/web"
)

// Cluster is the configuration of one monitored cluster. The settings of the process
// are the same in all.
type Cluster struct {
	config.Config
	// Print writes the configuration without secrets. It may be nil.
	Print func(io.Writer) error
}

// Validate returns the clusters of a configuration, or the first one's problems.
func Validate(loaded *config.Loaded) ([]Cluster, error) {
	var clusters []Cluster
	for _, member := range loaded.Clusters() {
		c, err := monitor.Validate(member)
		if err != nil {
			return nil, err
		}
		clusters = append(clusters, Cluster{c, member.Print})
	}
	return clusters, nil
}

// match returns a monitor for each cluster: the current one of that name, or a new
// one that is not started. A single cluster keeps its monitor when it is renamed.
func (e *Exporter) match(clusters []Cluster) ([]*monitor.Monitor, error) {
	if len(clusters) == 1 && len(e.monitors) == 1 {
		return e.monitors, nil
	}
	var monitors []*monitor.Monitor
	for _, c := range clusters {
		if i := slices.IndexFunc(e.monitors, func(m *monitor.Monitor) bool { return m.Config().Cluster == c.Cluster }); i >= 0 {
			monitors = append(monitors, e.monitors[i])
			continue
		}
		m, err := monitor.New(c.Config, e.logger, e.onView)
		if err != nil {
			stopExcept(monitors, e.monitors)
			return nil, err
		}
		monitors = append(monitors, m)
	}
	for i, m := range monitors {
		if len(clusters) > 1 {
			m.LogAs(clusters[i].Cluster)
		} else {
			m.LogAs("")
		}
	}
	return monitors, nil
}

func stopExcept(monitors, kept []*monitor.Monitor) {
	for _, m := range monitors {
		if !slices.Contains(kept, m) {
			m.Stop()
		}
	}
}

// reconfigure applies validated clusters without interrupting scrapes. It fails only
// if a credential file has become invalid since the validation.
func (e *Exporter) reconfigure(ctx context.Context, clusters []Cluster) error {
	monitors, err := e.match(clusters)
	if err != nil {
		return err
	}
	for i, m := range monitors {
		if slices.Contains(e.monitors, m) {
			err = errors.Join(err, m.Reconfigure(ctx, clusters[i].Config))
		} else {
			m.ListensAt(e.address)
			m.Start(ctx)
		}
	}
	defer stopExcept(e.monitors, monitors)
	e.use(monitors, clusters)
	return err
}

// use serves the routes of the monitors.
func (e *Exporter) use(monitors []*monitor.Monitor, clusters []Cluster) {
	var routes []web.Cluster
	var expositions []*metrics.Exposition
	for i, m := range monitors {
		routes = append(routes, web.Cluster{Status: m.Status(clusters[i].Print), Metrics: m.Exposition()})
		expositions = append(expositions, m.Exposition())
	}
	e.monitors = monitors
	handler := web.NewClustersHandler(routes, metrics.Combine(expositions...))
	if e.config().Web.Pprof {
		handler = withProfiles(handler)
	}
	e.routes.Store(&handler)
}
