package quote

import (
	"fmt"
	"regexp"
	"strings"
)

// Shell quotes an argument, so that sh, dash, ash, bash, zsh and fish pass it on unchanged. The result is
// one line of printing characters. If a shell cannot pass the argument, the command fails before it starts.
func Shell(s string) string {
	zshExpands := strings.HasPrefix(s, "=") || strings.Contains(s, ":=") // to the path of a program
	switch {
	case s == "":
		return "''"
	case plain(s) && !zshExpands:
		return s
	case Printable(s) == s:
		return inQuotes.ReplaceAllStringFunc(s, quotePart)
	}
	return printed(s)
}

// inQuotes divides text at the characters that must stay outside single quotes. fish reads a backslash
// inside them as an escape.
var inQuotes = regexp.MustCompile(`['\\]|[^'\\]+`)

func quotePart(part string) string {
	if part == `'` || part == `\` {
		return `\` + part
	}
	return "'" + part + "'"
}

const (
	// finalNewline supplies the line break that a command substitution removes. It is the third character of
	// IFS. zsh has a NUL after it, which ends the argument, so this works only once, and not in fish.
	finalNewline = `${IFS#??}`
	// impassable is an unset variable, which stops the command. Any other text would name another resource.
	impassable = `"${name_cannot_be_passed_in_a_shell?}"`
)

// printed returns an argument with non-printing characters as the output of printf. dash has no $'…'.
func printed(s string) string {
	body, endsInNewline := strings.CutSuffix(s, "\n")
	if strings.HasSuffix(body, "\n") || strings.Contains(body, "\x00") {
		return impassable
	}
	var format strings.Builder
	for i, c := range []byte(body) {
		if startsOption := i == 0 && c == '-'; plain(string(c)) && !startsOption {
			format.WriteByte(c)
		} else {
			fmt.Fprintf(&format, `\%03o`, c)
		}
	}
	word := "$(printf '" + format.String() + "')"
	if endsInNewline {
		word += finalNewline
	}
	return `"` + word + `"`
}

// Option formats a flag with its value. A value that starts with "-" is joined with "="
// so that it is not parsed as a flag.
func Option(name, value string) string {
	if strings.HasPrefix(value, "-") {
		return name + "=" + Shell(value)
	}
	return name + " " + Shell(value)
}
