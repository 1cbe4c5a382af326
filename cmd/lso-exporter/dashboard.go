package main

import (
	"io/fs"
	"os"
	"path/filepath"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/dashboards"
	"github.com/lso-exporter/lso-exporter/internal/app/cli"
)

// dashboardCommand adds the command that prints or writes the dashboards.
func dashboardCommand(app *kingpin.Application, p *cli.Process) {
	command := app.Command("dashboard", "Print the Grafana overview dashboard, or write all dashboards.")
	dir := command.Flag("output-dir", "Write the four linked dashboards into this directory, replacing earlier versions.").PlaceHolder("DIR").String()
	label := config.DefaultClusterLabel
	command.Flag("cluster-label", "Name of the label that holds the cluster's name, as set by cluster_label. Default: "+label+".").
		PlaceHolder("NAME").SetValue(cli.Checked{Flag: "cluster-label", Parse: func(name string) error {
		label = name
		return config.CheckClusterLabel(name)
	}})
	command.Action(func(*kingpin.ParseContext) error {
		if *dir != "" {
			return cli.Failed(writeDashboards(*dir, label))
		}
		_, err := p.Stdout.Write(dashboards.WithClusterLabel(dashboards.LSOExporter, label))
		return cli.Failed(err)
	})
}

func writeDashboards(dir, label string) error {
	return fs.WalkDir(dashboards.Files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			return os.MkdirAll(dir, 0o755)
		}
		content, err := dashboards.Files.ReadFile(name)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, name), dashboards.WithClusterLabel(content, label), 0o644)
	})
}
