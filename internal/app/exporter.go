// Package app runs the exporter process: HTTP listeners, logging and configuration
// reloads.
package app

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web"
)

// An Exporter serves a monitor over HTTP.
type Exporter struct {
	logger  zerolog.Logger
	monitor *monitor.Monitor
	// probes are the listeners that serve only the health routes.
	probes []net.Listener
	routes atomic.Pointer[http.Handler]
}

// NewExporter returns an exporter without connecting to the cluster. See
// monitor.Monitor.Handler for printConfig and monitor.New for onView.
func NewExporter(c config.Config, printConfig func(io.Writer) error, logger zerolog.Logger, onView func(*lag.View)) (*Exporter, error) {
	m, err := monitor.New(c, logger, onView)
	if err != nil {
		return nil, err
	}
	e := &Exporter{logger: logger, monitor: m}
	e.routes.Store(new(m.Handler(printConfig)))
	return e, nil
}

// reconfigure applies a new configuration without interrupting scrapes.
func (e *Exporter) reconfigure(ctx context.Context, c config.Config, printConfig func(io.Writer) error) error {
	if err := e.monitor.Reconfigure(ctx, c); err != nil {
		return err
	}
	e.routes.Store(new(e.monitor.Handler(printConfig)))
	return nil
}

// Run sweeps the cluster and serves the pages on listeners until ctx is done,
// and returns when the last sweep and the last request have ended. Its error
// is why it could not serve. reload, unless nil, runs meanwhile.
func (e *Exporter) Run(ctx context.Context, listeners []net.Listener, reload func(context.Context)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	webConfigFile := e.monitor.Config().Web.ConfigFile
	e.monitor.Start(ctx)
	var reloads sync.WaitGroup
	if reload != nil {
		reloads.Go(func() { reload(ctx) })
	}
	logger := slog.New(zerolog.NewSlogHandler(e.logger))
	probed := make(chan error, 1)
	go func() {
		var err error
		if len(e.probes) > 0 {
			err = web.Serve(ctx, e.probes, web.HealthOnly(e), "", logger)
			cancel()
		}
		probed <- err
	}()
	err := web.Serve(ctx, listeners, e, webConfigFile, logger)
	cancel()
	err = errors.Join(err, <-probed)
	reloads.Wait()
	e.monitor.Stop()
	return err
}

// ServeHTTP serves the routes of the configuration in effect.
func (e *Exporter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	(*e.routes.Load()).ServeHTTP(w, r)
}
