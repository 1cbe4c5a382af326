package cli

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
)

// kingpin has no error types, so its messages are matched.
var (
	unknownFlag    = regexp.MustCompile(`(?s)^unknown (?:long|short) flag '(-.*)'$`)
	flagAlone      = regexp.MustCompile(`^expected argument for flag '(--.*)'$`)
	flagTwice      = regexp.MustCompile(`^flag '(.*)' cannot be repeated$`)
	unknownWord    = regexp.MustCompile(`(?s)^(?:expected command but got (".*")|unexpected (?:argument )?'?(.*?)'?)$`)
	argumentsFile  = regexp.MustCompile(`^failed to (?:open arguments file|read arguments from) "(.*?)": (.*)$`)
	argumentNeeded = regexp.MustCompile(`^required argument '(.*)' not provided$`)
	commandNeeded  = regexp.MustCompile(`^must select a subcommand of '(.*)'$`)
)

// CommandLineProblem turns kingpin's error into one line with the cause and the
// fix. command is the selected command, or nil. typed are the arguments before
// [Normalize]. What is not understood may be a secret, so only names are quoted.
func CommandLineProblem(app *kingpin.ApplicationModel, command *kingpin.CmdModel, typed []string, err error) error {
	if command == nil {
		command = &kingpin.CmdModel{FlagGroupModel: &kingpin.FlagGroupModel{}, CmdGroupModel: app.CmdGroupModel}
	}
	see := "; see " + strings.TrimSpace("lso-exporter "+command.FullCommand) + " --help"
	text := err.Error()
	if m := unknownFlag.FindStringSubmatch(text); m != nil {
		return flagProblem(acceptedNames(slices.Concat(command.Flags, app.Flags)), typed, m[1], see)
	}
	if m := flagAlone.FindStringSubmatch(text); m != nil {
		return config.OnCommandLine(m[1], "", fmt.Sprintf("requires a value; use %s=VALUE", m[1]))
	}
	if m := flagTwice.FindStringSubmatch(text); m != nil {
		return config.OnCommandLine("--"+m[1], "", "is given twice; remove one of the two")
	}
	if m := argumentsFile.FindStringSubmatch(text); m != nil {
		return config.OnCommandLine("", "@"+m[1], fmt.Sprintf("names a file of arguments that cannot be read (%s); check the path, or remove the @", m[2]))
	}
	if m := argumentNeeded.FindStringSubmatch(text); m != nil {
		return config.OnCommandLine("", command.FullCommand, "requires at least one "+strings.ToUpper(m[1])+see)
	}
	if m := commandNeeded.FindStringSubmatch(text); m != nil {
		return config.OnCommandLine("", m[1], "requires a subcommand: one of "+strings.Join(names(command.CmdGroupModel), ", "))
	}
	if m := unknownWord.FindStringSubmatch(text); m != nil {
		word, _ := strconv.Unquote(m[1])
		return wordProblem(app, command, typed, word+m[2], see)
	}
	return errors.New("command line: " + text + see)
}

var (
	flagName  = regexp.MustCompile(`^-[\w.-]*`)
	plainWord = regexp.MustCompile(`^[a-z][a-z-]{0,15}$`)
)

// flagProblem explains the flag that kingpin reported as unknown.
func flagProblem(names, arguments []string, reported, see string) error {
	flag, _ := written(arguments, reported)
	flag = flagName.FindString(flag)
	name := strings.TrimLeft(flag, "-")
	fix, similar := replacement(name, names), config.Suggestion(name, names, "--")
	switch {
	case strings.HasPrefix(flag, "--") && slices.Contains(names, flag[2:]):
		return config.OnCommandLine(flag, "", fmt.Sprintf("is not separated from its value; use %s=VALUE", flag))
	case fix+similar == "" && !strings.HasPrefix(flag, "--"): // the rest may be a value, as in -pPASSWORD
		flag, fix = reported, replacement(reported[1:], names)
	}
	return config.OnCommandLine(flag, "", "is an unknown flag; "+cmp.Or(fix, strings.TrimPrefix(similar, "; "), "remove it"+see))
}

// wordProblem explains an argument that is neither a flag nor a value.
//
// The argument may be a secret, so it is named by its position unless it is a short lowercase word.
func wordProblem(app *kingpin.ApplicationModel, command *kingpin.CmdModel, typed []string, word, see string) error {
	arguments := Normalize(app, typed)
	problem := func(fault string) error {
		if plainWord.MatchString(word) {
			return config.OnCommandLine("", word, fault)
		}
		if at := slices.Index(typed, word); at >= 0 {
			return config.OnCommandLine(fmt.Sprintf("argument %d", at+1), "", fault)
		}
		return config.OnCommandLine("a value", "", fault) // from a file of arguments, or attached to a flag
	}
	for _, f := range command.Flags {
		if _, value := written(arguments, "--"+f.Name); f.IsBoolFlag() && value == word && slices.Contains(arguments, "--"+f.Name+"="+value) {
			return config.OnCommandLine("--"+f.Name, value, "must be true or false")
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
		return config.OnCommandLine("", word, "comes after a flag or another command; put the command first")
	case slices.Index(arguments, word) == at:
		fix := config.Suggestion(word, commands, "")
		if fix == "" {
			fix = "; use one of " + strings.Join(commands, ", ")
		}
		return problem("is not a command" + fix)
	}
	return problem("is an unexpected argument; remove it, or pass it as --FLAG=VALUE" + see)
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
