package cli

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/input/configtext"
)

// A Checked is a flag whose errors have the same form as configuration problems.
type Checked struct {
	Flag       string
	Parse      func(text string) error // its error states the cause and the fix
	Repeatable bool                    // the flag may be repeated

	address bool // the value may contain credentials
}

// Set implements kingpin.Value.
func (c Checked) Set(text string) error {
	if err := c.Parse(text); err != nil {
		if c.address {
			text = configtext.MaskAddress(text)
		}
		return Usage(config.OnCommandLine("--"+c.Flag, text, err.Error()))
	}
	return nil
}

// String is what kingpin shows as the value; the help text has the default.
func (c Checked) String() string { return "" }

// IsCumulative makes kingpin accept the flag several times.
func (c Checked) IsCumulative() bool { return c.Repeatable }

// NumberFlag adds a flag for an integer in a range.
func NumberFlag(command *kingpin.CmdClause, flag, help string, value *int, least, most int) {
	command.Flag(flag, help).PlaceHolder("NUMBER").SetValue(Checked{Flag: flag, Parse: func(text string) error {
		n, err := strconv.Atoi(text)
		if err != nil || n < least || n > most {
			return fmt.Errorf("must be an integer from %d to %d", least, most)
		}
		*value = n
		return nil
	}})
}

// DurationFlag adds a flag for a duration in a range.
func DurationFlag(command *kingpin.CmdClause, flag, help string, value *time.Duration, least, most time.Duration) *kingpin.FlagClause {
	clause := command.Flag(flag, help).PlaceHolder("DURATION")
	clause.SetValue(Checked{Flag: flag, Parse: func(text string) (err error) {
		*value, err = config.ParseDuration(text, least, most)
		return err
	}})
	return clause
}

// ChoiceFlag adds a flag whose value is one of options.
func ChoiceFlag(command *kingpin.CmdClause, flag, help string, value *string, options ...string) {
	command.Flag(flag, help).PlaceHolder(strings.ToUpper(flag)).SetValue(Checked{Flag: flag, Parse: func(text string) (err error) {
		*value, err = config.ParseChoice(text, options...)
		return err
	}})
}

// AddressFlag adds a flag for an address to listen on.
func AddressFlag(command *kingpin.CmdClause, flag, help string, value *string) {
	command.Flag(flag, help).PlaceHolder("HOST:PORT").SetValue(Checked{Flag: flag, address: true, Parse: func(text string) error {
		*value = text
		return config.CheckListenAddress(text)
	}})
}
