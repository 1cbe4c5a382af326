package app

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/web"
)

// A Sidecar runs the exporter without ever exiting on an error, because a
// container that exits makes the application's pod unready.
type Sidecar struct {
	Process *cli.Process
	Flags   *config.Flags
	HangUps <-chan os.Signal
	// Prepare loads the configuration and returns the function that serves it.
	Prepare func() (serve func() error, err error)
}

// missingSettings explains a sidecar without any setting. Its ConfigMap is optional, so Kubernetes
// does not report a wrong reference.
const missingSettings = "no LSO_EXPORTER_ variable reached this container; check that the ConfigMap in its envFrom exists " +
	"in the pod's namespace, and with kustomize that the kustomization sets namespace"

// isSetting reports whether an environment entry configures the exporter. Kubernetes adds the
// excluded ones for a Service named lso-exporter.
func isSetting(entry string) bool {
	name, own := strings.CutPrefix(entry, "LSO_EXPORTER_")
	return own && !strings.HasPrefix(name, "PORT") && !strings.HasPrefix(name, "SERVICE_")
}

// Run returns when the process receives a termination signal.
func (s Sidecar) Run() {
	var waiting *standby
	defer func() { waiting.close() }()
	for logged := ""; ; {
		serve, err := s.Prepare()
		if err == nil {
			waiting.close()
			waiting, err = nil, serve()
		}
		if err == nil || s.Process.Stop.Err() != nil {
			return
		}
		c := config.Salvage(s.Process.Stop, config.Sources{File: s.Flags.File, Environment: s.Process.Environment, Flags: s.Flags})
		logger := NewLogger(s.Process.Stderr, c.Log)
		if reason := inOneLine(err); reason != logged {
			event := logger.Error().Str("reason", reason)
			if s.Flags.File == "" && !slices.ContainsFunc(s.Process.Environment, isSetting) {
				event = event.Str("hint", missingSettings)
			}
			event.Msg("configuration rejected; the sidecar monitors nothing until it is fixed")
			logged = reason
		}
		if waiting == nil {
			waiting = startStandby(c, logger)
		}
		select {
		case <-s.Process.Stop.Done():
			return
		case <-s.HangUps:
		case <-time.After(cmp.Or(c.Reload.Interval, time.Minute)):
		}
	}
}

// A standby serves HTTP while there is no valid configuration.
type standby struct {
	cancel  context.CancelFunc
	servers sync.WaitGroup
}

// startStandby returns nil if an address is in use. Prometheus then reports the
// target as down.
func startStandby(c config.Config, logger zerolog.Logger) *standby {
	listeners, probes, err := listen(c.Web)
	if err != nil {
		return nil
	}
	// The reason is only logged: the invalid part may be the one that protects
	// these routes.
	routes := http.NewServeMux()
	routes.Handle(c.Web.TelemetryPath, metrics.Unconfigured())
	routes.HandleFunc("/healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	routes.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "not ready: configuration rejected; see the log", http.StatusServiceUnavailable)
	})
	ctx, cancel := context.WithCancel(context.Background())
	s := &standby{cancel: cancel}
	serve := func(on []net.Listener, handler http.Handler, configFile string) {
		if err := web.Serve(ctx, on, handler, configFile, logger); err != nil {
			logger.Error().AnErr("reason", err).Msg("HTTP server failed")
		}
	}
	s.servers.Go(func() { serve(listeners, routes, c.Web.ConfigFile) })
	s.servers.Go(func() { serve(probes, web.HealthOnly(routes), "") })
	return s
}

// close releases the addresses. It does nothing on nil.
func (s *standby) close() {
	if s != nil {
		s.cancel()
		s.servers.Wait()
	}
}
