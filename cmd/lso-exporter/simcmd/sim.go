// Package simcmd implements the subcommands that run a simulated cluster: sim, demo
// and scenario.
package simcmd

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/app"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/control"
	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
)

// Sim adds the command that runs a simulated cluster without an exporter.
func Sim(root *kingpin.Application, p *cli.Process) {
	command := root.Command("sim", "Run a simulated Kafka cluster. The first line of output lists its bootstrap servers.")
	flags := addClusterFlags(command)
	addVersionFlags(command, flags)
	var controlAddress string
	cli.AddressFlag(command, "control.listen-address", "Loopback address of the control API (docs/simulator/overview.md). Default: disabled.", &controlAddress)
	users := command.Flag("add-scram", "A SCRAM user, as kafka-storage.sh takes it. May be repeated.").
		PlaceHolder("MECHANISM=[name=NAME,password=PASSWORD]").Strings()
	command.Action(func(*kingpin.ParseContext) error {
		s, err := flags.settings(nil)
		if err != nil {
			return err
		}
		for _, text := range *users {
			user, err := sasl.ParseNewUser(text)
			if err != nil {
				return cli.Usage(fmt.Errorf("command line: --add-scram: %w", err))
			}
			s.cluster.Users = append(s.cluster.Users, user)
		}
		s.cluster.Seed = rand.Uint64() // each run gets its own cluster and topic IDs
		return cli.Failed(runSim(p, s, controlAddress))
	})
}

// runSim runs a cluster until p.Stop is done.
func runSim(p *cli.Process, s clusterSettings, controlAddress string) error {
	logger := app.NewLogger(p.Stderr, config.Log{Level: "info", Format: "text"})
	var surface net.Listener
	if controlAddress != "" {
		var err error
		switch surface, err = control.Listen(controlAddress); {
		case errors.Is(err, control.ErrNotLoopback):
			return cli.Usage(config.OnCommandLine("--control.listen-address", controlAddress, "must be a loopback address (127.0.0.1, [::1] or localhost), because the control API has no authentication"))
		case err != nil:
			return err
		}
		defer surface.Close()
	}
	s.cluster.Log = func(line string) { logger.Info().Msg(line) }
	cluster, err := simbroker.Start(s.cluster)
	if err != nil {
		return err
	}
	fmt.Fprintln(p.Stdout, strings.Join(cluster.Bootstrap(), ","))
	for _, listener := range cluster.Listeners()[1:] {
		fmt.Fprintf(p.Stdout, "listener %s on %s\n", listener, strings.Join(cluster.BootstrapOf(listener), ","))
	}
	if surface != nil {
		fmt.Fprintf(p.Stdout, "control API on http://%s\n", surface.Addr())
		server := &http.Server{Handler: control.Handler(cluster), BaseContext: func(net.Listener) context.Context { return p.Stop }}
		go func() {
			if err := server.Serve(surface); !errors.Is(err, http.ErrServerClosed) {
				logger.Error().Err(err).Msg("control API failed")
			}
		}()
		defer server.Close()
	}
	if s.scenario != nil {
		if err := play(p.Stop, p, s.scenario, cluster, s.cluster.Features); err != nil {
			return errors.Join(err, cluster.Close())
		}
	}
	<-p.Stop.Done()
	return cluster.Close()
}
