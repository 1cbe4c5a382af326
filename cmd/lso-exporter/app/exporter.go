// Package app runs the exporter process: HTTP listeners, logging and configuration
// reloads.
package app

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/web"
)

// An Exporter serves one monitor per cluster over HTTP.
type Exporter struct {
	logger   zerolog.Logger
	onView   func(*lag.View)
	monitors []*monitor.Monitor
	// probes are the listeners that serve only the health routes.
	probes []net.Listener
	// address is that of the first listener of all routes, once Run has started.
	address net.Addr
	routes  atomic.Pointer[http.Handler]
}

// NewExporter returns an exporter without connecting. See monitor.New for onView.
func NewExporter(clusters []Cluster, logger zerolog.Logger, onView func(*lag.View)) (*Exporter, error) {
	e := &Exporter{logger: logger, onView: onView}
	monitors, err := e.match(clusters)
	if err != nil {
		return nil, err
	}
	e.use(monitors, clusters)
	return e, nil
}

// config returns a configuration with the settings of the process.
func (e *Exporter) config() config.Config { return e.monitors[0].Config() }

// Run sweeps and serves HTTP until ctx is done. It returns after the last sweep and
// request have ended, or with an error if serving fails. reload, if not nil, runs
// concurrently.
func (e *Exporter) Run(ctx context.Context, listeners []net.Listener, reload func(context.Context)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	webConfigFile := e.config().Web.ConfigFile
	if len(listeners) > 0 {
		e.address = listeners[0].Addr()
	}
	for _, m := range e.monitors {
		m.ListensAt(e.address)
		m.Start(ctx)
	}
	var reloads sync.WaitGroup
	if reload != nil {
		reloads.Go(func() { reload(ctx) })
	}
	probed := make(chan error, 1)
	go func() {
		var err error
		if len(e.probes) > 0 {
			err = web.Serve(ctx, e.probes, web.HealthOnly(e), "", e.logger)
			cancel()
		}
		probed <- err
	}()
	err := web.Serve(ctx, listeners, e, webConfigFile, e.logger)
	cancel()
	err = errors.Join(err, <-probed)
	reloads.Wait()
	stopExcept(e.monitors, nil)
	return err
}

// ServeHTTP serves the routes of the configuration in effect.
func (e *Exporter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	(*e.routes.Load()).ServeHTTP(w, r)
}
