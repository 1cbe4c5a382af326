package app

import (
	"os"
	"slices"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/cli"
	"github.com/lso-exporter/lso-exporter/internal/version"
	"github.com/lso-exporter/lso-exporter/web"
)

// Serve runs an exporter until the process is told to stop. c is what loaded
// says; both are read anew when files change or a signal comes on hangUps.
func Serve(p *cli.Process, loaded *config.Loaded, c config.Config, flags *config.Flags, hangUps <-chan os.Signal) error {
	output := newLogOutput(p.Stderr, c.Log)
	logger := output.logger()
	addresses := slices.Clone(c.Web.ListenAddresses)
	if c.Web.HealthListenAddress != "" {
		addresses = append(addresses, c.Web.HealthListenAddress)
	}
	listeners, err := web.Listen(addresses)
	if err != nil {
		return err
	}
	e, err := NewExporter(c, loaded.Print, logger, nil)
	if err != nil {
		return err
	}
	e.probes = listeners[len(c.Web.ListenAddresses):]
	r := &reloader{environment: p.Environment, flags: flags, exporter: e, output: output, loaded: loaded, hangUps: hangUps}
	build := version.Build()
	logger.Info().Str("version", build.Version).Str("revision", build.Revision).
		Strs("brokers", c.Kafka.Brokers).Stringer("sweep_interval", c.Sweep.Interval).Msg("starting")
	err = e.Run(p.Stop, listeners[:len(c.Web.ListenAddresses)], r.run)
	logger.Info().Msg("stopped")
	return err
}
