package app

import (
	"net"
	"os"
	"slices"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/version"
	"github.com/lso-exporter/lso-exporter/web"
)

// Serve runs an exporter until p.Stop is done. It reloads the configuration when a file
// changes or a signal arrives on hangUps.
func Serve(p *cli.Process, loaded *config.Loaded, clusters []Cluster, flags *config.Flags, hangUps <-chan os.Signal) error {
	c := clusters[0]
	output := newLogOutput(p.Stderr, c.Log)
	logger := output.logger()
	listeners, probes, err := listen(c.Web)
	if err != nil {
		return err
	}
	e, err := NewExporter(clusters, logger, nil)
	if err != nil {
		for _, l := range slices.Concat(listeners, probes) {
			l.Close()
		}
		return err
	}
	e.probes = probes
	r := &reloader{environment: p.Environment, flags: flags, exporter: e, output: output, loaded: loaded, hangUps: hangUps}
	build := version.Running()
	var brokers []string
	for _, cluster := range clusters {
		brokers = append(brokers, cluster.Kafka.Brokers...)
	}
	logger.Info().Str("version", build.Version).Str("revision", build.Revision).
		Strs("brokers", brokers).Stringer("sweep_interval", c.Sweep.Interval).Msg("starting")
	err = e.Run(p.Stop, listeners, r.run)
	logger.Info().Msg("stopped")
	return err
}

// listen opens the addresses for all routes and the one for probes, if any.
func listen(c config.Web) (listeners, probes []net.Listener, err error) {
	addresses := slices.Clone(c.ListenAddresses)
	if c.HealthListenAddress != "" {
		addresses = append(addresses, c.HealthListenAddress)
	}
	all, err := web.Listen(addresses)
	if err != nil {
		return nil, nil, err
	}
	return all[:len(c.ListenAddresses)], all[len(c.ListenAddresses):], nil
}
