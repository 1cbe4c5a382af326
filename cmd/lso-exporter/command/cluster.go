package command

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// intendedCluster keeps a command from running against another cluster than the one it was printed for.
type intendedCluster struct {
	// id is the value of --cluster-id, or empty.
	id string
}

func (i *intendedCluster) add(command *kingpin.CmdClause) {
	command.Flag("cluster-id", "Fail unless Kafka has this cluster ID.").PlaceHolder("ID").
		SetValue(cli.Checked{Flag: "cluster-id", Parse: func(text string) error {
			if text == "" { // an unset variable must not turn the check off
				return errors.New("must not be empty: pass Kafka's cluster ID, or remove the flag")
			}
			i.id = text
			return nil
		}})
}

func wrongCluster(wanted, found string) error {
	return cli.Usage(fmt.Errorf("wrong cluster: the command is for %s, but it has reached %s; check kubectl's context and the connection settings", wanted, found))
}

// checkName compares --cluster with the cluster of the pod in which the command runs. The running
// exporter decides, because its name can come from its own command line.
func (i intendedCluster) checkName(p *cli.Process, c config.Config) error {
	if c.Pod == nil || c.Cluster == "" || c.Cluster == c.Pod.Cluster {
		return nil
	}
	own := c.Pod.Cluster
	if exporter, err := monitor.ParseExporter(localAddress(c)); err == nil {
		if name, known := monitor.MonitoredCluster(p.Stop, exporter, c.Cluster); known {
			own = name
		}
	}
	if leftToID := own == "" && i.id != ""; leftToID || own == c.Cluster {
		return nil
	}
	return wrongCluster(quote.Name(c.Cluster), "a pod that monitors "+quote.Printable(cmp.Or(own, "one cluster without a name")))
}

// checkID compares --cluster-id with the ID that Kafka has reported.
func (i intendedCluster) checkID(found string) error {
	if i.id == "" || i.id == found {
		return nil
	}
	return wrongCluster("the Kafka cluster "+quote.Name(i.id), "the Kafka cluster "+quote.Name(found))
}

// checkKafka reads the cluster ID for checkID.
func (i intendedCluster) checkKafka(p *cli.Process, c config.Config) error {
	if i.id == "" {
		return nil
	}
	source, closeSource, err := openSource(p, c)
	if err != nil {
		return cli.Failed(err)
	}
	defer closeSource()
	cluster, err := source.Connect(p.Stop)
	if err != nil {
		return cli.Failed(err)
	}
	return i.checkID(cluster.ID)
}
