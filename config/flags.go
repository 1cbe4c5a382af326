package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"
)

// Flags records a command's setting flags.
type Flags struct {
	// File is the value of --config.file, or empty.
	File string
	// Sidecar is the value of --sidecar. In a pod, it makes ScopeAuto the default.
	Sidecar bool

	assignments []assignment
}

// AddFlags adds --config.file and one flag per setting to a command. After parsing,
// pass the result to [Load].
func AddFlags(command *kingpin.CmdClause) *Flags {
	flags := &Flags{}
	command.Flag("config.file", "Configuration file (YAML). Environment variable "+configFileVariable+".").
		PlaceHolder("FILE").StringVar(&flags.File)
	c := defaultConfig()
	for _, s := range settings {
		help := s.help
		// The help text explains a default that has a special meaning.
		if text := inline(s.get(&c)); text != "" && !strings.Contains(help, "`"+text+"`") {
			help += " Default: " + text + "."
		}
		flags.add(command, s, help)
	}
	return flags
}

// AddFlagsOf adds the flags of the given setting keys, with custom help texts. It
// panics on an unknown key.
func AddFlagsOf(command *kingpin.CmdClause, help map[string]string) *Flags {
	flags := &Flags{}
	for _, key := range slices.Sorted(maps.Keys(help)) {
		s, ok := lookUp(key)
		if !ok {
			panic("config: no setting has the key " + key)
		}
		flags.add(command, s, help[key])
	}
	return flags
}

func (f *Flags) add(command *kingpin.CmdClause, s setting, help string) {
	command.Flag(s.flag, help).PlaceHolder(cmp.Or(s.placeholder, placeholder(s.kind))).SetValue(&flagValue{f, s, s.flag})
	for _, alias := range s.aliases {
		name := strings.ReplaceAll(alias, "_", "-")
		command.Flag(name, "").Hidden().SetValue(&flagValue{f, s, name})
	}
}

// Given reports whether any setting was given on the command line.
func (f *Flags) Given() bool { return len(f.assignments) > 0 }

func placeholder(k kind) string {
	switch k {
	case durationKind:
		return "DURATION"
	case secretKind:
		return "file:PATH"
	case pathKind:
		return "FILE"
	case regexpKind:
		return "REGEXP"
	case addressList:
		return "HOST:PORT,..."
	case mappingList:
		return "ADVERTISED=LOCAL,..."
	case objectiveList:
		return "'GROUPS OFFSETS AGE',..."
	case patternList:
		return "PATTERN,..."
	}
	return "TEXT"
}

// flagValue records a flag's text. Load validates it, as it does for all sources.
type flagValue struct {
	flags   *Flags
	setting setting
	name    string
}

// Set implements kingpin.Value. Repeated flags accumulate.
func (v *flagValue) Set(text string) error {
	at := slices.IndexFunc(v.flags.assignments, func(a assignment) bool { return a.setting.key == v.setting.key })
	if at < 0 {
		at = len(v.flags.assignments)
		v.flags.assignments = append(v.flags.assignments, assignment{setting: v.setting, origin: Origin{Source: fromCommandLine, Key: "--" + v.name}})
	}
	a := &v.flags.assignments[at]
	if !v.setting.repeatable() {
		a.texts = nil
	}
	a.texts = append(a.texts, v.setting.entries(text)...)
	a.shown = v.setting.shown(inline(a.texts))
	return nil
}

// String is what kingpin shows as the value; the help text has the default.
func (v *flagValue) String() string { return "" }

// IsBoolFlag makes kingpin accept --name and --no-name.
func (v *flagValue) IsBoolFlag() bool { return v.setting.kind == boolKind }

// IsCumulative makes kingpin accept the flag of a list several times.
func (v *flagValue) IsCumulative() bool { return v.setting.repeatable() }

// IsSetting reports whether a flag's value belongs to a setting.
func IsSetting(value kingpin.Value) bool {
	_, ok := value.(*flagValue)
	return ok
}

// SalvageFlags returns the --name=value and --name value settings of a command
// line that could not be parsed, for [Salvage].
func SalvageFlags(arguments []string) *Flags {
	flags := &Flags{}
	for i, argument := range arguments {
		name, value, attached := strings.Cut(argument, "=")
		if !attached && i+1 < len(arguments) {
			value = arguments[i+1]
		}
		if name == "--config.file" {
			flags.File = value
		}
		if at := slices.IndexFunc(settings, func(s setting) bool { return "--"+s.flag == name }); at >= 0 {
			_ = (&flagValue{flags, settings[at], settings[at].flag}).Set(value) // only records
		}
	}
	return flags
}
