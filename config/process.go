package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Web configures the HTTP server.
type Web struct {
	// ListenAddresses are the addresses to listen on, host:port each; at least
	// one.
	ListenAddresses []string
	// HealthListenAddress serves only health and readiness, without TLS or
	// authentication; empty for none.
	HealthListenAddress string
	// ConfigFile is a web configuration file of Prometheus' exporter toolkit
	// (TLS, basic authentication); empty for plain HTTP.
	ConfigFile string
	// TelemetryPath is the path under which metrics are served; it starts with
	// a slash.
	TelemetryPath string
	// Pprof serves Go's profiles under /debug/pprof/.
	Pprof bool
}

// Reload configures the detection of configuration changes.
type Reload struct {
	// Interval is the time between checks of the files; 0 disables them.
	Interval time.Duration
}

// Log configures logging to standard error.
type Log struct {
	// Level is the lowest level written: trace, debug, info, warn or error.
	Level string
	// Format is text or json.
	Format string
}

var processSettings = []setting{
	fixed(addresses("web.listen_address", "web.listen-address", "Addresses to listen on, as host:port. An empty host means all interfaces.",
		func(c *Config) *[]string { return &c.Web.ListenAddresses }, parseListener, listener.conflicts)),
	fixed(namesHost(plainText("web.health_listen_address", "web.health-listen-address", "Additional host:port that serves only `/healthz` and `/readyz`, without TLS or authentication, for kubelet probes.",
		func(c *Config) *string { return &c.Web.HealthListenAddress }, noneOr(CheckListenAddress)))),
	fixed(filePath("web.config_file", "web.config.file", "Prometheus exporter toolkit file that enables TLS and basic authentication.",
		func(c *Config) *string { return &c.Web.ConfigFile })),
	plainText("web.telemetry_path", "web.telemetry-path", "Path under which metrics are served.",
		func(c *Config) *string { return &c.Web.TelemetryPath }, path),
	boolean("web.pprof", "web.pprof", "Serve Go's CPU and memory profiles under `/debug/pprof/`, with the same authentication as metrics. Profiling costs CPU, so enable it only while you need it.",
		func(c *Config) *bool { return &c.Web.Pprof }),

	duration("reload.interval", "reload.interval", "How often to check the configuration and referenced files for changes. A change applies after two checks. With `0s`, reload only on SIGHUP.",
		func(c *Config) *time.Duration { return &c.Reload.Interval }, 0, time.Hour),

	choice("log.level", "log.level", "Minimum log level.",
		func(c *Config) *string { return &c.Log.Level }, "trace", "debug", "info", "warn", "error"),
	choice("log.format", "log.format", "Log format.",
		func(c *Config) *string { return &c.Log.Format }, "text", "json"),
}

// plainPath matches paths that need no escape.
var plainPath = regexp.MustCompile(`^(?:/[A-Za-z0-9._~-]+)+$`)

// ownPages are the exporter's own pages.
var ownPages = []string{"/", "/healthz", "/readyz", "/config", "/api/report"}

// path accepts a route that does not collide with the exporter's own.
func path(text string) error {
	switch {
	case !strings.HasPrefix(text, "/"):
		return errors.New("must start with a slash, such as /metrics")
	case slices.Contains(ownPages, text):
		return errors.New("is already a route of the exporter; choose another path, such as /metrics")
	case !plainPath.MatchString(text) || slices.ContainsFunc(strings.Split(text, "/"), func(part string) bool { return part == "." || part == ".." }):
		return errors.New("must be a plain URL path, such as /metrics")
	case len(text) > longestText:
		return fmt.Errorf("has more than %d characters; shorten it", longestText)
	}
	return nil
}
