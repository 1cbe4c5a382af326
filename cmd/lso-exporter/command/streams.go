package command

import (
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/input"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
)

// standardStream as a file name means standard input or output. They are the only way into and out
// of a pod for a person who has only kubectl.
const standardStream = "-"

// operatorInput is what an operator supplies for one run.
type operatorInput struct {
	credentials string
	cluster     intendedCluster
	// rest is standard input after any credentials. It is set by config.
	rest io.Reader
}

func (in *operatorInput) add(command *kingpin.CmdClause) {
	command.Flag("credentials", "Client properties of another principal. With -, first on standard input.").
		PlaceHolder("FILE").StringVar(&in.credentials)
	in.cluster.add(command)
}

// config returns the valid configuration, with the operator's credentials. It fails if that
// configuration leads to another cluster than the intended one.
func (in *operatorInput) config(p *cli.Process, flags *config.Flags) (config.Config, error) {
	in.rest = p.Stdin
	loaded, err := loadConfig(p, flags)
	if err == nil && in.credentials != "" {
		err = in.authenticate(p, loaded)
	}
	if err != nil {
		return config.Config{}, err
	}
	c, err := monitor.Validate(loaded)
	if err != nil {
		return c, err
	}
	if err := in.cluster.checkName(p, c); err != nil {
		return c, err
	}
	return c, in.cluster.checkKafka(p, c)
}

func (in *operatorInput) authenticate(p *cli.Process, loaded *config.Loaded) (err error) {
	name := in.credentials
	var content []byte
	if name == standardStream {
		name = "standard input"
		content, in.rest, err = backup.Cut(p.Stdin)
	} else {
		content, err = input.ReadContext(p.Stop, name)
	}
	if err != nil {
		return config.Problems{{Source: name, Fault: input.Fault(err)}}
	}
	return loaded.UseCredentials(name, content)
}

// openBackup opens a backup in a file or on standard input.
func (in *operatorInput) openBackup(name string) (*backup.File, error) {
	if name != standardStream {
		return backup.Open(name)
	}
	file, err := backup.Receive(in.rest)
	if err != nil {
		return nil, fmt.Errorf("read the backup from standard input: %w", err)
	}
	return file, nil
}
