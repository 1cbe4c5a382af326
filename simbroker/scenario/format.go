package scenario

import "strings"

// Format returns a scenario in canonical form:
//   - One space separates the words of directives and commands, surrounds the
//     arrow and follows the # of a comment.
//   - Single-line output follows the arrow; multi-line output goes below it.
//   - Lines have no leading or trailing spaces.
//   - Blank lines are not repeated and do not begin or end the file.
//
// Format preserves the meaning and is idempotent. It does not look up verbs, so
// it accepts commands from other packages. The error is a *SyntaxError.
func Format(name, text string) (string, error) {
	lines := splitLines(text)
	var out []string
	for i := 0; i < len(lines); i++ {
		line := lines[i]
		fail := func(err error) (string, error) {
			return "", &SyntaxError{Name: name, Line: i + 1, Text: line, Why: err.Error()}
		}
		switch kindOf(line) {
		case blankLine:
			if len(out) > 0 && out[len(out)-1] != "" {
				out = append(out, "")
			}
		case commentLine:
			out = append(out, formatComment(strings.TrimSpace(line)))
		case outputLine:
			return fail(errStrayOutput)
		case directiveLine:
			out = append(out, strings.Join(strings.Fields(line), " "))
		default:
			step, words, err := splitStep(lines, i)
			if err == nil && len(words) == 0 {
				err = errNoCommand
			}
			if err != nil {
				return fail(err)
			}
			out = append(out, strings.Split(strings.Join(words, " ")+formatOutput(step), "\n")...)
			i += step.extent - 1
		}
	}
	return strings.TrimRight(strings.Join(out, "\n"), "\n") + "\n", nil
}

// formatComment takes a comment without spaces around it.
func formatComment(line string) string {
	if text := line[1:]; text != "" && !strings.ContainsAny(text[:1], " \t#") {
		return "# " + text
	}
	return line
}

// formatOutput formats the part of a step that follows the command.
func formatOutput(s Step) string {
	switch {
	case !s.arrow:
		return ""
	case s.Want == "" && s.extent == 1:
		return " " + arrow // explicitly empty output
	case strings.TrimSpace(s.Want) != s.Want || s.Want == "":
		// A single line that would lose its spaces after the arrow.
		return " " + arrow + "\n" + continuation + strings.ReplaceAll(s.Want, "\n", "\n"+continuation)
	}
	return renderOutput(s.Want)
}
