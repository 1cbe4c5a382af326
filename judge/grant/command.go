package grant

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
)

// NamesPerCommand keeps a command with the longest topic names far below the 128 KiB that "sh -c" accepts.
const NamesPerCommand = 100

// A Grantee is a principal, with the tool that changes the ACLs of its cluster.
type Grantee struct {
	// Tool is kafka-acls.sh with its connection flags, quoted for a shell.
	Tool string
	// Principal has its type and no quotes: User:lso-exporter.
	Principal string
}

// Commands returns the commands that allow an operation on those of the names that are safe, and none
// if no name is. The operation is spelled as in kafka-acls.sh: DescribeConfigs.
func (e *Evidence) Commands(to Grantee, operation string, on Resource, names ...Name) (commands []string) {
	var literal, prefixed []string
	for _, n := range names {
		switch {
		case !e.Safe(on, n):
		case on == Cluster:
			literal = append(literal, on.Flag)
		case n == All:
			literal = append(literal, quote.Option(on.Flag, wildcard))
		case n.Prefix:
			prefixed = append(prefixed, quote.Option(on.Flag, n.Text))
		default:
			literal = append(literal, quote.Option(on.Flag, n.Text))
		}
	}
	start := fmt.Sprintf("%s --add --allow-principal %s --operation %s ", to.Tool, quote.Shell(to.Principal), operation)
	for flags := range slices.Chunk(literal, NamesPerCommand) {
		commands = append(commands, start+strings.Join(flags, " "))
	}
	for flags := range slices.Chunk(prefixed, NamesPerCommand) {
		commands = append(commands, start+strings.Join(flags, " ")+" --resource-pattern-type prefixed")
	}
	return commands
}
