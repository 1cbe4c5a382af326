package diagnose

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/lso-exporter/lso-exporter/internal/quote"
)

// Span formats a duration as reports do: 12 m, 2 h 4 m, 3 d.
func Span(d time.Duration) string { return span(d) }

// Number formats n as reports do: 1,200.
func Number(n int64) string { return number(n) }

// Count formats n with a noun as reports do: 1 partition, 1,200 partitions.
func Count(n int, noun string) string { return count(n, noun) }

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

// span formats a duration in at most two units: 12 m, 2 h 4 m, 3 d.
func span(d time.Duration) string {
	d = d.Abs()
	units := []struct {
		size time.Duration
		name string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "m"}, {time.Second, "s"}}
	for i, u := range units {
		if d < u.size {
			continue
		}
		n := d / u.size
		text := number(int64(n)) + " " + u.name
		if i+1 < len(units) && n < 10 {
			if rest := d % u.size / units[i+1].size; rest > 0 {
				text += fmt.Sprintf(" %d %s", rest, units[i+1].name)
			}
		}
		return text
	}
	if ms := d.Milliseconds(); ms > 0 {
		return fmt.Sprintf("%d ms", ms)
	}
	return "0 s"
}

// number formats n with thousands separators.
func number[T ~int | ~int64](n T) string {
	text := strconv.FormatInt(int64(n), 10)
	sign := ""
	if n < 0 {
		sign, text = "-", text[1:]
	}
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return sign + text
}

// count formats n with a noun: "1 partition", "1,200 partitions".
func count[T ~int | ~int64](n T, noun string) string {
	if n != 1 {
		noun = plural(noun)
	}
	return number(n) + " " + noun
}

// plural is the plural of a noun.
func plural(noun string) string {
	if stem, ok := strings.CutSuffix(noun, "y"); ok {
		return stem + "ies"
	}
	return noun + "s"
}

// The quoting of names in sentences and in commands.
func name(s string) string             { return quote.Name(s) }
func shell(s string) string            { return quote.Shell(s) }
func option(flag, value string) string { return quote.Option(flag, value) }
func printable(s string) string        { return quote.Printable(s) }

// enumerate joins names with commas and "and". It truncates a long list.
func enumerate(names []string) string {
	const most = 5
	shown := names
	if len(names) > most+1 {
		shown = append(append([]string{}, names[:most]...), number(len(names)-most)+" more")
	}
	if len(shown) == 1 {
		return shown[0]
	}
	return strings.Join(shown[:len(shown)-1], ", ") + " and " + shown[len(shown)-1]
}

// clock formats a time in UTC.
func clock(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 MST") }
