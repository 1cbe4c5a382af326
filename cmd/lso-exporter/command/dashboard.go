package command

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/dashboards"
	"github.com/lso-exporter/lso-exporter/internal/manual"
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
	runbooks := manual.URL("runbooks/")
	command.Flag("alerts.runbooks", "Base URL of the runbooks that panels link to. Default: those in the project's repository.").
		PlaceHolder("URL").SetValue(cli.Checked{Flag: "alerts.runbooks", Parse: func(base string) error {
		runbooks = base
		return config.CheckBaseURL(base)
	}})
	// The links come last, because an address can contain the word "cluster".
	adapt := func(dashboard []byte) []byte {
		return withLinks(dashboards.WithClusterLabel(dashboard, label), runbooks)
	}
	command.Action(func(*kingpin.ParseContext) error {
		if *dir != "" {
			return cli.Failed(writeDashboards(*dir, adapt))
		}
		_, err := p.Stdout.Write(adapt(dashboards.LSOExporter))
		return cli.Failed(err)
	})
}

// withLinks points a dashboard's links to the given runbooks and to this build's manual.
func withLinks(dashboard []byte, runbooks string) []byte {
	quoted, _ := json.Marshal(runbooks) // a string always has a JSON form
	links := strings.NewReplacer(manual.UpstreamURL("runbooks/"), string(quoted[1:len(quoted)-1]), manual.UpstreamURL(""), manual.URL(""))
	return []byte(links.Replace(string(dashboard)))
}

func writeDashboards(dir string, adapt func([]byte) []byte) error {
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
		return os.WriteFile(filepath.Join(dir, name), adapt(content), 0o644)
	})
}
