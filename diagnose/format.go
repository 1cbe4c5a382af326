package diagnose

import (
	"regexp"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/lso-exporter/lso-exporter/internal/text"
)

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
