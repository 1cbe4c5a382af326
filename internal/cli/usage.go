package cli

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
)

// kingpin has no error types, so its messages are matched.
var (
	unknownFlag    = regexp.MustCompile(`^unknown (?:long|short) flag '(-.*)'$`)
	flagAlone      = regexp.MustCompile(`^expected argument for flag '(--.*)'$`)
	flagTwice      = regexp.MustCompile(`^flag '(.*)' cannot be repeated$`)
	unknownWord    = regexp.MustCompile(`^(?:expected command but got "(.*)"|unexpected (?:argument )?'?(.*?)'?)$`)
	argumentsFile  = regexp.MustCompile(`^failed to (?:open arguments file|read arguments from) "(.*?)": (.*)$`)
	argumentNeeded = regexp.MustCompile(`^required argument '(.*)' not provided$`)
	commandNeeded  = regexp.MustCompile(`^must select a subcommand of '(.*)'$`)
)

// CommandLineProblem turns kingpin's error into one line with the cause and the
// fix. command is the selected command, or nil.
func CommandLineProblem(app *kingpin.ApplicationModel, command *kingpin.CmdModel, arguments []string, err error) error {
	if command == nil {
		command = &kingpin.CmdModel{FlagGroupModel: &kingpin.FlagGroupModel{}, CmdGroupModel: app.CmdGroupModel}
	}
	see := "; see " + strings.TrimSpace("lso-exporter "+command.FullCommand) + " --help"
	text := err.Error()
	if m := unknownFlag.FindStringSubmatch(text); m != nil {
		flag, value := written(arguments, m[1])
		var names []string
		for _, f := range append(command.Flags, app.Flags...) {
			if names = append(names, f.Name); f.IsBoolFlag() {
				names = append(names, "no-"+f.Name)
			}
		}
		if fix := replacement(strings.TrimLeft(flag, "-"), names); fix != "" {
			return config.OnCommandLine(flag, config.Shown(flag, value), "is an unknown flag; "+fix)
		}
		fix := config.Suggestion(strings.TrimLeft(flag, "-"), names, "--")
		if fix == "" {
			fix = see
		}
		return config.OnCommandLine(flag, config.Shown(flag+fix, value), "is an unknown flag; remove it"+fix)
	}
	if m := flagAlone.FindStringSubmatch(text); m != nil {
		return config.OnCommandLine(m[1], "", fmt.Sprintf("has no value; write %s=VALUE", m[1]))
	}
	if m := flagTwice.FindStringSubmatch(text); m != nil {
		return config.OnCommandLine("--"+m[1], "", "is given twice; remove one of the two")
	}
	if m := argumentsFile.FindStringSubmatch(text); m != nil {
		return config.OnCommandLine("", "@"+m[1], fmt.Sprintf("names a file of arguments that cannot be read (%s); check the path, or remove the @", m[2]))
	}
	if m := argumentNeeded.FindStringSubmatch(text); m != nil {
		return config.OnCommandLine("", command.FullCommand, "needs arguments; write at least one "+strings.ToUpper(m[1])+see)
	}
	if m := commandNeeded.FindStringSubmatch(text); m != nil {
		return config.OnCommandLine("", m[1], "needs a subcommand; write one of "+strings.Join(names(command.CmdGroupModel), ", "))
	}
	if m := unknownWord.FindStringSubmatch(text); m != nil {
		return wordProblem(app, command, arguments, m[1]+m[2], see)
	}
	return errors.New("command line: " + text + see)
}

// wordProblem explains an argument that is neither a flag nor a value.
func wordProblem(app *kingpin.ApplicationModel, command *kingpin.CmdModel, arguments []string, word, see string) error {
	for _, f := range command.Flags {
		if _, value := written(arguments, "--"+f.Name); f.IsBoolFlag() && value == word && slices.Contains(arguments, "--"+f.Name+"="+value) {
			return config.OnCommandLine("--"+f.Name, value, "is not a boolean; write true or false")
		}
	}
	if word == "" {
		return config.OnCommandLine("", " ", "is an empty argument; remove it, or set the shell variable in it"+see)
	}
	commands, at := names(command.CmdGroupModel), 1
	if len(commands) == 0 || arguments[0] == word {
		commands, at = names(app.CmdGroupModel), 0
	}
	switch {
	case config.CheckChoice(word, commands...) == nil:
		return config.OnCommandLine("", word, "comes after a flag or another command; write the command first")
	case slices.Index(arguments, word) == at:
		fix := config.Suggestion(word, commands, "")
		if fix == "" {
			fix = "; write one of " + strings.Join(commands, ", ")
		}
		return config.OnCommandLine("", word, "is not a command"+fix)
	}
	return config.OnCommandLine("", word, "is an unexpected argument; remove it, or write it as --FLAG=VALUE"+see)
}

// helpCommand is kingpin's own.
const helpCommand = "help"

// names are the commands of a group.
func names(group *kingpin.CmdGroupModel) (all []string) {
	for _, c := range group.Commands {
		if c.Name != helpCommand {
			all = append(all, c.Name)
		}
	}
	return all
}

// written finds a flag as the user typed it, with its attached value. kingpin
// reports only the first letter of a flag with a single dash.
func written(arguments []string, flag string) (name, value string) {
	for _, argument := range arguments {
		name, value, _ = strings.Cut(argument, "=")
		if name == flag || !strings.HasPrefix(flag, "--") && !strings.HasPrefix(name, "--") && strings.HasPrefix(name, flag) {
			return name, value
		}
	}
	return flag, ""
}
