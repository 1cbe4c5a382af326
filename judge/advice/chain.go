package advice

import (
	"regexp"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
)

// This file joins commands into one line, and changes the flags of such a line.

const andThen = " && "

// Chain returns a line in which each command runs only if the previous one has succeeded.
func Chain(commands ...string) string { return strings.Join(commands, andThen) }

// quotedOrSeparator matches what quote.Shell writes, so that a value cannot pass for the separator of a chain.
var quotedOrSeparator = regexp.MustCompile(`'[^']*'|\\.|` + andThen)

// unchain returns the commands of a line.
func unchain(line string) (commands []string) {
	start := 0
	for _, match := range quotedOrSeparator.FindAllStringIndex(line, -1) {
		if line[match[0]:match[1]] == andThen {
			commands = append(commands, line[start:match[0]])
			start = match[1]
		}
	}
	return append(commands, line[start:])
}

// exportersProof matches the last flag of Commands.Repair. Only an IPv6 address is quoted.
var exportersProof = regexp.MustCompile(` --proof=([\w.:/-]+|'[][\w.:/]+')$`)

// WithProof replaces the proof in the repair commands of a line that runs on the reader's machine, which
// may reach the exporter at another address. A report's JSON has only whole lines, so WithProof separates
// the commands, and joins them again once each has its own flags.
func WithProof(line string, flags [][2]string) string {
	commands := unchain(line)
	for i, command := range commands {
		if len(flags) == 0 || !strings.HasPrefix(command, "lso-exporter repair ") {
			continue
		}
		command = exportersProof.ReplaceAllString(command, "")
		for _, flag := range flags {
			command += " " + flag[0] + "=" + quote.Shell(flag[1])
		}
		commands[i] = command
	}
	return Chain(commands...)
}
