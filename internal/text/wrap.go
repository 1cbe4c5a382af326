package text

import (
	"strings"
	"unicode/utf8"
)

// Wrap breaks a paragraph at spaces into lines of at most width characters, and ends
// each with a line break. The first starts with prefix; the others are indented to match.
// A word that is too long gets a line of its own and stays whole, so that it can be copied.
func Wrap(prefix, paragraph string, width int) string {
	var lines strings.Builder
	line, separator := prefix, ""
	for word := range strings.SplitSeq(paragraph, " ") {
		if separator != "" && utf8.RuneCountInString(line+separator+word) > width {
			lines.WriteString(line + "\n")
			line, separator = strings.Repeat(" ", utf8.RuneCountInString(prefix)), ""
		}
		line, separator = line+separator+word, " "
	}
	return lines.String() + line + "\n"
}
