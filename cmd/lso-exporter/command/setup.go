package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/app"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose/setup"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// checkSetup runs diagnose --setup.
func checkSetup(p *cli.Process, parsed *kingpin.ParseContext, settings *config.Flags, flags *diagnoseFlags) error {
	selects := flags.selection().Narrowed()
	if selects || flags.waitGiven || len(flags.proof.sources) > 0 {
		return cli.Usage(errors.New("command line: --setup answers for everything that the settings select; remove --group, --topic, --transactional-id, --application, --wait and --proof"))
	}
	if flags.exporter != "" {
		exporter, err := flags.runningExporter(p, settings)
		if err != nil {
			return err
		}
		report, err := monitor.AskForSetup(p.Stop, exporter.client, exporter.address, exporter.cluster)
		return printSetup(p, flags, report, err)
	}
	c, err := flags.ownConfig(p, settings)
	if err != nil {
		return err
	}
	if c.Pod != nil && !givesSettings(parsed) {
		// Only the pod's exporter knows its command line, from which a sidecar takes its scope.
		report, err := askOwnExporter(p, c)
		if sidecar := c.Pod.Name != ""; err == nil || sidecar {
			return printSetup(p, flags, report, err)
		}
	}
	report, err := monitor.CheckSetup(p.Stop, c, app.NewLogger(p.Stderr, c.Log), warnTo(p))
	return printSetup(p, flags, report, err)
}

// givesSettings reports whether the command line describes an exporter of its own.
func givesSettings(parsed *kingpin.ParseContext) bool {
	return slices.ContainsFunc(parsed.Elements, func(element *kingpin.ParseElement) bool {
		flag, isFlag := element.Clause.(*kingpin.FlagClause)
		return isFlag && !slices.Contains([]string{"setup", "output", "cluster", "cluster-id"}, flag.Model().Name)
	})
}

func askOwnExporter(p *cli.Process, c config.Config) (*setup.Report, error) {
	address, err := monitor.ParseExporter(localAddress(c))
	if err != nil {
		return nil, fmt.Errorf("the address of this pod's exporter %w", err)
	}
	return monitor.AskForSetup(p.Stop, http.DefaultClient, address, c.Cluster)
}

// printSetup prints a report, or the error that prevented it.
func printSetup(p *cli.Process, flags *diagnoseFlags, report *setup.Report, err error) error {
	if err != nil {
		return exitUnknown(p, err)
	}
	if report.Failure == "" {
		if err := flags.cluster.checkID(report.ClusterID); err != nil {
			return err
		}
	}
	if flags.output == "json" {
		encoder := json.NewEncoder(p.Stdout)
		encoder.SetIndent("", "  ")
		err = encoder.Encode(report)
	} else {
		_, err = io.WriteString(p.Stdout, report.Text())
	}
	if err != nil {
		return exitUnknown(p, fmt.Errorf("write the report: %w", err))
	}
	return cli.ExitStatus(report.ExitCode())
}
