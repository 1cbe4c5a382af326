package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/text"
)

// A Guide is the opening of a command's help.
type Guide struct {
	// Examples are command lines without the program's name.
	Examples []string
	// Settings are the flags of the settings that most users of the command need.
	Settings []string
}

// Help returns the help that the arguments request, if any. guides is keyed by
// full command name, with "" for the program itself. --help describes the
// command's own flags and its common settings; --help-long describes all flags.
func Help(app *kingpin.ApplicationModel, guides map[string]Guide, arguments []string) (help string, requested bool) {
	long := slices.Contains(arguments, "--help-long")
	command, known := commandOf(app, arguments)
	if !known || !long && !slices.Contains(arguments, "--help") && !slices.Contains(arguments, "-h") {
		return "", false
	}
	var b strings.Builder
	guide, name := guides[command.FullCommand], strings.TrimSpace(app.Name+" "+command.FullCommand)
	fmt.Fprintf(&b, "usage: %s %s\n\n%s", name, synopsis(command), text.Wrap("", command.Help, helpWidth))
	if len(guide.Examples) > 0 {
		b.WriteString("\nExamples:\n")
	}
	for _, example := range guide.Examples {
		fmt.Fprintf(&b, "  %s %s\n", app.Name, example)
	}
	common, others := splitFlags(command, guide)
	describeFlags(&b, "Flags", common)
	if len(command.Commands) > 0 {
		b.WriteString("\nCommands:\n")
	}
	for _, sub := range command.FlattenedCommands() {
		b.WriteString(text.Wrap(fmt.Sprintf("  %-15s", sub.FullCommand), sub.Help, helpWidth))
	}
	switch {
	case long:
		describeFlags(&b, "Other flags", others)
	case len(others) > 0:
		fmt.Fprintf(&b, "\nFor all flags, run %s --help-long.\n", name)
	}
	return b.String(), true
}

// commandOf follows the leading words of a command line. The program itself has
// the flags of its default command.
func commandOf(app *kingpin.ApplicationModel, arguments []string) (command *kingpin.CmdModel, known bool) {
	command = &kingpin.CmdModel{Help: app.Help, CmdGroupModel: app.CmdGroupModel, ArgGroupModel: app.ArgGroupModel, FlagGroupModel: app.FlagGroupModel}
	for _, sub := range app.Commands {
		if sub.Default {
			command.FlagGroupModel = sub.FlagGroupModel
		}
	}
	for _, word := range arguments {
		if word == "--help" || word == "-h" || word == "--help-long" {
			continue
		}
		if strings.HasPrefix(word, "-") || len(command.Commands) == 0 {
			break
		}
		at := slices.IndexFunc(command.Commands, func(sub *kingpin.CmdModel) bool { return sub.Name == word })
		if at < 0 {
			return command, false
		}
		command = command.Commands[at]
	}
	return command, true
}

func synopsis(command *kingpin.CmdModel) string {
	if len(command.Commands) > 0 {
		return "<command> [<flags>]"
	}
	text := "[<flags>]"
	for _, argument := range command.Args {
		text += " <" + argument.Name + ">..."
	}
	return text
}

func splitFlags(command *kingpin.CmdModel, guide Guide) (common, others []*kingpin.FlagModel) {
	for _, flag := range command.Flags {
		switch {
		case flag.Hidden:
		case guide.Settings != nil && config.IsSetting(flag.Value) && !slices.Contains(guide.Settings, flag.Name):
			others = append(others, flag)
		default:
			common = append(common, flag)
		}
	}
	return common, others
}

func describeFlags(b *strings.Builder, title string, flags []*kingpin.FlagModel) {
	if len(flags) > 0 {
		fmt.Fprintf(b, "\n%s:\n", title)
	}
	for _, flag := range flags {
		form := flag.Name + "=" + flag.FormatPlaceHolder()
		if flag.IsBoolFlag() {
			form = "[no-]" + flag.Name
		}
		fmt.Fprintf(b, "  --%s\n%s", form, text.Wrap("      ", strings.ReplaceAll(flag.Help, "`", ""), helpWidth))
	}
}

const helpWidth = 80
