package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Web is how the exporter is reached.
type Web struct {
	// ListenAddresses are the addresses to listen on, host:port each; at least
	// one.
	ListenAddresses []string
	// HealthListenAddress is an address on which only health and readiness are
	// served, in clear and to everybody; empty for none.
	HealthListenAddress string
	// ConfigFile is a web configuration file of Prometheus' exporter toolkit
	// (TLS, basic authentication); empty for plain HTTP.
	ConfigFile string
	// TelemetryPath is the path under which metrics are served; it starts with
	// a slash.
	TelemetryPath string
}

// Reload is how changes of the configuration are found while the exporter runs.
type Reload struct {
	// Interval is the time from one look at the files to the next; 0 for none.
	Interval time.Duration
}

// Log is what the exporter writes to standard error.
type Log struct {
	// Level is the lowest level written: trace, debug, info, warn or error.
	Level string
	// Format is text or json.
	Format string
}

var processSettings = []setting{
	fixed(addresses("web.listen_address", "web.listen-address", "Addresses to listen on, host:port each; no host means all interfaces.",
		func(c *Config) *[]string { return &c.Web.ListenAddresses }, CheckListenAddress, sameListener)),
	fixed(namesHost(text("web.health_listen_address", "web.health-listen-address", "A further address, host:port, on which `/healthz` and `/readyz` alone are served, without TLS and authentication, for probes that have neither (a kubelet). Without it, they are where all pages are, under the web configuration file.",
		func(c *Config) *string { return &c.Web.HealthListenAddress }, noneOr(CheckListenAddress)))),
	fixed(namesFile(text("web.config_file", "web.config.file", "Web configuration file of Prometheus' exporter toolkit, for TLS and basic authentication. Without it, plain HTTP.",
		func(c *Config) *string { return &c.Web.ConfigFile }, anyText))),
	text("web.telemetry_path", "web.telemetry-path", "Path under which metrics are served.",
		func(c *Config) *string { return &c.Web.TelemetryPath }, path),

	duration("reload.interval", "reload.interval", "Time from one look whether the configuration file, or a file that it names, has changed to the next; what has changed is in effect after the second. `0s` looks only on the signal SIGHUP.",
		func(c *Config) *time.Duration { return &c.Reload.Interval }, 0, time.Hour),

	choice("log.level", "log.level", "Lowest level that is logged.",
		func(c *Config) *string { return &c.Log.Level }, "trace", "debug", "info", "warn", "error"),
	choice("log.format", "log.format", "Form of a log line.",
		func(c *Config) *string { return &c.Log.Format }, "text", "json"),
}

// plainPath matches paths that need no escape.
var plainPath = regexp.MustCompile(`^(?:/[A-Za-z0-9._~-]+)+$`)

// ownPages are the exporter's own pages.
var ownPages = []string{"/", "/healthz", "/readyz", "/config", "/api/report"}

// path accepts what net/http can serve beside the exporter's own pages.
func path(text string) error {
	switch {
	case !strings.HasPrefix(text, "/"):
		return errors.New("does not start with a slash; write such as /metrics")
	case slices.Contains(ownPages, text):
		return errors.New("is a page of its own; choose another path, such as /metrics")
	case !plainPath.MatchString(text) || slices.ContainsFunc(strings.Split(text, "/"), func(part string) bool { return part == "." || part == ".." }):
		return errors.New("is not a plain path; write such as /metrics")
	case len(text) > longestText:
		return fmt.Errorf("has more than %d characters; shorten it", longestText)
	}
	return nil
}
