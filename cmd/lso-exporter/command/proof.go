package command

import (
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// proofFlags name the kept proof that a command uses beside the logs.
type proofFlags struct {
	sources    []string
	httpConfig string
	// unreachable is set by load if an exporter did not return its proof.
	unreachable error
}

func (f *proofFlags) add(command *kingpin.CmdClause) {
	command.Flag("proof", "Kept proof of outcomes: a running exporter's HOST:PORT or URL, a proof directory or file, or a backup. May be repeated.").
		PlaceHolder("SOURCE").StringsVar(&f.sources)
	command.Flag("exporter.http-config", "TLS and credentials for an exporter, as a Prometheus HTTP client file.").PlaceHolder("FILE").StringVar(&f.httpConfig)
}

// given returns the flags, for the commands that a report prints.
func (f *proofFlags) given() (flags [][2]string) {
	for _, source := range f.sources {
		flags = append(flags, [2]string{"--proof", source})
	}
	if f.httpConfig != "" {
		flags = append(flags, [2]string{"--exporter.http-config", f.httpConfig})
	}
	return flags
}

// load reads the sources and transactions.proof_directory. It returns nil if there are none.
// A missing file is an error. Damaged content and an unreachable exporter are warnings, because
// Kafka may still have the evidence.
func (f *proofFlags) load(p *cli.Process, c config.Config) (*proof.Set, error) {
	if len(f.sources) == 0 && c.Transactions.ProofDirectory == "" {
		return nil, nil
	}
	kept := &proof.Set{}
	if directory := c.Transactions.ProofDirectory; directory != "" {
		kept.ReadDirectory(proof.Directory(directory)) // it is missing if the configuration is that of another host
	}
	for _, source := range f.sources {
		if err := f.read(p, c, kept, source); err != nil {
			return nil, err
		}
	}
	for _, err := range kept.Rejected {
		warnTo(p)("proof is not used: " + err.Error())
	}
	return kept, nil
}

func (f *proofFlags) read(p *cli.Process, c config.Config, kept *proof.Set, source string) error {
	if !isExporter(source) {
		if err := backup.ReadProofs(kept, source); err != nil {
			return fmt.Errorf("read --proof: %w; pass a running exporter's HOST:PORT, a proof directory or file, or a backup", err)
		}
		return nil
	}
	exporter, err := monitor.ParseExporter(source)
	if err != nil {
		return cli.Usage(fmt.Errorf("command line: invalid --proof: %w", err))
	}
	client, err := monitor.HTTPClient(f.httpConfig)
	if err != nil {
		return cli.Usage(fmt.Errorf("command line: --exporter.http-config: %w", err))
	}
	if err := monitor.FetchProofs(p.Stop, client, exporter, c.Cluster, kept); err != nil {
		warnTo(p)("proof is not used: " + err.Error())
		f.unreachable = fmt.Errorf("the result depends on the proof of the exporter at %s, which could not be read: pass another source to --proof, or remove the flag", exporter)
	}
	return nil
}

// isExporter reports whether a source is an address. An existing path takes precedence.
func isExporter(source string) bool {
	if _, err := os.Stat(source); err == nil {
		return false
	}
	_, port, _ := net.SplitHostPort(source)
	return strings.Contains(source, "://") || strings.Contains(source, "@") || port != "" && strings.Trim(port, "0123456789") == ""
}
