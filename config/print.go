package config

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Print writes every setting with its help, value and source, as a file that can
// be loaded again. A missing required setting is a comment, and a ${NAME}
// reference stays unexpanded.
func (l *Loaded) Print(w io.Writer) error {
	var b strings.Builder
	b.WriteString("# Configuration of lso-exporter, with all defaults.\n")
	b.WriteString("# Flags override environment variables, which override this file.\n")
	last, derived := "", l.config
	derived.resolveSASL(func(string, string) {}, l.environment)
	for _, s := range settings {
		b.WriteString("\n")
		if s.section() != last {
			for _, opened := range sections {
				if within(s.section(), opened.key) && !within(last, opened.key) {
					indent := strings.Repeat("  ", opened.depth())
					comment(&b, indent, opened.help)
					fmt.Fprintf(&b, "%s%s:\n", indent, opened.name())
				}
			}
			last = s.section()
		}
		indent := strings.Repeat("  ", strings.Count(s.key, "."))
		comment(&b, indent, s.help)
		comment(&b, indent, fmt.Sprintf("--%s, %s; source: %s", s.flag, s.environment(), l.origins[s.key]))
		if value := inline(s.get(&derived)); value != inline(s.get(&l.config)) {
			comment(&b, indent, "in effect: "+quote(s.shown(value)))
		}
		_, isReference := l.written[s.key]
		texts := l.texts(s)
		if s.example != "" && len(texts) == 0 {
			// An empty list could not be loaded.
			fmt.Fprintf(&b, "%s# %s: %s\n", indent, s.name(), yamlValue(s, []string{s.example}, false))
			continue
		}
		switch source := l.origins[s.key].Source; {
		case source != "" && source == l.config.Kafka.CommandConfig:
			indent += "# " // the properties file keeps supplying it
		case s.isSet != nil && !s.isSet(&l.config):
			indent += "# " // loading the printed file would set it
		}
		fmt.Fprintf(&b, "%s%s: %s\n", indent, s.name(), yamlValue(s, texts, isReference))
	}
	l.printClusters(&b)
	_, err := io.WriteString(w, b.String())
	return err
}

// within reports whether section is other or nested in it.
func within(section, other string) bool {
	return section == other || strings.HasPrefix(section, other+".")
}

// commentWidth is the column at which comments are broken.
const commentWidth = 90

func comment(b *strings.Builder, indent, text string) {
	line := indent + "#"
	for word := range strings.FieldsSeq(text) {
		if line != indent+"#" && utf8.RuneCountInString(line)+1+utf8.RuneCountInString(word) > commentWidth {
			b.WriteString(line + "\n")
			line = indent + "#"
		}
		line += " " + word
	}
	b.WriteString(line + "\n")
}

// yamlValue writes texts in YAML's flow style. A plain ${ is escaped, unless
// the texts are references themselves.
func yamlValue(s setting, texts []string, references bool) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		if !references {
			text = strings.ReplaceAll(text, "${", "$${")
		}
		quoted[i] = text
		if plain := s.kind == boolKind || s.kind == durationKind; s.kind != applicationList && (!plain || references) {
			quoted[i] = strconv.Quote(text) // YAML has all of Go's escapes
		}
	}
	if s.kind.list {
		return "[" + strings.Join(quoted, ", ") + "]"
	}
	return quoted[0]
}
