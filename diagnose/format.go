package diagnose

import (
	"regexp"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
)

// Name formats a topic, group or ID as reports do: quoted if it has special characters.
func Name(s string) string { return name(s) }

// leadingPartition matches a headline that begins with a partition, such as "orders-3".
var leadingPartition = regexp.MustCompile(`^\S+-\d+ `)

// Title returns a finding's headline as the start of a sentence. It never changes the case of a topic.
func Title(headline string) string {
	switch {
	case headline == "":
		return ""
	case leadingPartition.MatchString(headline):
		return "Partition " + headline
	}
	first, size := utf8.DecodeRuneInString(headline)
	return string(unicode.ToUpper(first)) + headline[size:]
}

// The quoting of names in sentences and in commands.
func name(s string) string             { return quote.Name(s) }
func shell(s string) string            { return quote.Shell(s) }
func option(flag, value string) string { return quote.Option(flag, value) }
func printable(s string) string        { return quote.Printable(s) }

// enumerate joins the first names, and counts the rest.
func enumerate(names []string) string {
	const most = 5
	if len(names) == most+1 { // "1 more" would take the place of one name
		return text.Enumerate(names, most, names[most])
	}
	return text.Enumerate(names, most, text.Number(len(names)-most)+" more")
}

// clock formats a time in UTC.
func clock(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 MST") }
