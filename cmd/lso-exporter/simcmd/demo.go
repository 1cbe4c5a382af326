package simcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"golang.org/x/term"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/app"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/demo"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/storyline"
	"github.com/lso-exporter/lso-exporter/web"
)

// demoFlags are the flags of demo other than the cluster's.
type demoFlags struct {
	settings *config.Flags
	length   time.Duration
}

// demoAddress is the default HTTP address. If it is in use, the system chooses a port.
const demoAddress = "127.0.0.1:10308"

// Demo adds the command that runs the exporter on a simulated cluster with a demo
// workload.
func Demo(root *kingpin.Application, p *cli.Process) {
	command := root.Command("demo", "Monitor a built-in simulated cluster with typical incidents. Needs no Kafka.")
	cluster := addClusterFlags(command)
	flags := &demoFlags{}
	flags.settings = config.AddFlagsOf(command, map[string]string{
		"web.listen_address": "Addresses for the metrics. Default: " + demoAddress + ", or another port if that one is taken.",
		"sweep.interval":     "Time from one sweep to the next. Default: 1s.",
	})
	cli.DurationFlag(command, "for", "How long to run. Default: until interrupted.", &flags.length, 0, 24*time.Hour)
	command.Action(func(*kingpin.ParseContext) error {
		s, err := cluster.settings(storyline.Properties(cluster.brokers))
		if err != nil {
			return err
		}
		c, err := flags.config()
		if err != nil {
			return err
		}
		return cli.Failed(runDemo(p, s, c, flags))
	})
}

// config returns the exporter's configuration without broker addresses, which are not
// known yet.
func (f *demoFlags) config() (config.Config, error) {
	loaded, err := config.Load(config.Sources{Flags: f.settings, Environment: []string{
		"LSO_EXPORTER_KAFKA_BROKERS=127.0.0.1:9092",
		"LSO_EXPORTER_CLUSTER=demo",
		"LSO_EXPORTER_LOG_LEVEL=error",
		"LSO_EXPORTER_SWEEP_INTERVAL=1s",
		"LSO_EXPORTER_WEB_LISTEN_ADDRESS=" + demoAddress,
		"LSO_EXPORTER_GROUPS_STILL_AFTER=15s", // the demo is short
		"LSO_EXPORTER_TRANSACTIONS_LOOK_UP_AFTER=5s",
	}})
	if err != nil {
		return config.Config{}, err
	}
	c, err := loaded.Validated()
	// The default of a minute is too slow for a demo, and no real coordinator is loaded.
	c.Transactions.CensusInterval = 5 * time.Second
	return c, err
}

// runDemo runs the cluster, the workload and the exporter until it is interrupted or
// --for has elapsed.
func runDemo(p *cli.Process, s clusterSettings, c config.Config, flags *demoFlags) (err error) {
	ctx := p.Stop
	if flags.length > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, flags.length)
		defer cancel()
	}
	listeners, err := listenForDemo(c.Web.ListenAddresses)
	if err != nil {
		return err
	}
	cluster, err := simbroker.Start(s.cluster)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()

	c.Kafka.Brokers = cluster.Bootstrap()
	header := demoHeader(listeners[0].Addr(), cluster.Bootstrap(), s.scenario == nil)
	size := terminalSize(p.Stdout)
	if size == nil {
		for _, line := range append(append(header.Where, ""), header.Story...) {
			fmt.Fprintln(p.Stdout, line)
		}
	}
	table := demo.NewTable(p.Stdout, size, header)
	var showErr error
	e, err := app.NewExporter([]app.Cluster{{Config: c}}, app.NewLogger(p.Stderr, c.Log), func(v *lag.View) { showErr = errors.Join(showErr, table.Show(v)) })
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var running sync.WaitGroup
	var playErr error
	running.Go(func() {
		defer func() {
			if playErr != nil {
				cancel()
			}
		}()
		if s.scenario != nil {
			// Ctrl-C and --for are the normal ways to end a demo, also during a step.
			if err := play(ctx, p, s.scenario, cluster, s.cluster.Features); ctx.Err() == nil {
				playErr = err
			}
			return
		}
		playErr = demo.Play(ctx, cluster)
	})
	err = e.Run(ctx, listeners, nil)
	cancel()
	running.Wait()
	if size != nil {
		fmt.Fprintln(p.Stdout) // after the terminal's own ^C
	}
	return errors.Join(err, playErr, showErr)
}

// listenForDemo listens on the addresses, with a fallback if demoAddress is in use.
func listenForDemo(addresses []string) ([]net.Listener, error) {
	listeners, err := web.Listen(addresses)
	if err != nil && slices.Equal(addresses, []string{demoAddress}) {
		return web.Listen([]string{"127.0.0.1:0"})
	}
	return listeners, err
}

// demoHeader returns the demo's addresses and description.
func demoHeader(pages net.Addr, bootstrap []string, withStory bool) demo.Header {
	header := demo.Header{Where: []string{
		fmt.Sprintf("status   http://%s/", pages),
		fmt.Sprintf("metrics  http://%s/metrics", pages),
		"brokers  " + strings.Join(bootstrap, ","),
	}}
	if withStory {
		for _, c := range storyline.Chapters {
			header.Story = append(header.Story, fmt.Sprintf("%-9s %s", c.Topic, c.Text))
		}
	}
	return header
}

// terminalSize returns a function for the terminal's size, which is 0 if unknown. It
// returns nil if w is not a terminal.
func terminalSize(w io.Writer) func() (width, height int) {
	if !cli.IsTerminal(w) {
		return nil
	}
	descriptor := int(w.(*os.File).Fd())
	return func() (int, int) {
		width, height, err := term.GetSize(descriptor)
		if err != nil {
			return 0, 0
		}
		return width, height
	}
}
