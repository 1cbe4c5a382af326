// Package properties parses Kafka client configuration: Java properties files,
// librdkafka configuration files, JAAS files and the value of sasl.jaas.config.
// Errors never quote the input, which holds passwords.
package properties

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// A Property is a value and the line on which its key appears.
type Property struct {
	Value string
	Line  int
}

// A SyntaxError reports a line that cannot be parsed.
type SyntaxError struct {
	Line int
	// Fault is the cause and, after a semicolon, the fix.
	Fault string
}

// Error implements error.
func (e *SyntaxError) Error() string { return fmt.Sprintf("line %d %s", e.Line, e.Fault) }

// The formats differ in how they treat backslashes. These keys exist in only
// one of the two clients.
var (
	librdkafkaKey = regexp.MustCompile(`(?m)^[ \t]*(metadata\.broker\.list|enable\.ssl\.certificate\.verification|sasl\.(mechanisms|username|password|kerberos\.(keytab|principal)|oauthbearer\.(method|client\.secret))|ssl\.(ca|certificate|key)\.(location|pem))[ \t]*=`)
	javaKey       = regexp.MustCompile(`(?m)^[ \t]*(sasl\.jaas\.config|ssl\.truststore\.|ssl\.keystore\.(type|key))`)
)

// A backslash before trailing blanks does not continue the line. That is harmless
// only if the next line is blank, a comment or a property.
var (
	spacedBackslash = regexp.MustCompile(`(?:^|[^\\])(?:\\\\)*\\[ \t]+$`)
	standsAlone     = regexp.MustCompile(`^\s*(?:$|[#!]|[\w.-]+\s*=\s*(?:$|[^"'\s]))`)
)

const blanks = " \t\f"

// Parse returns the properties by key, with values trimmed as Kafka's clients
// trim them. The last of duplicate keys wins. A file with librdkafka keys and no
// Java keys is read without escapes; any other as java.util.Properties reads it.
func Parse(content []byte) (map[string]Property, error) {
	text := decode(content)
	return parse(text, javaKey.MatchString(text) || !librdkafkaKey.MatchString(text))
}

// ParseJava is Parse for a file that only Java reads, whatever its keys.
func ParseJava(content []byte) (map[string]Property, error) { return parse(decode(content), true) }

func parse(text string, java bool) (map[string]Property, error) {
	if strings.ContainsRune(text, 0) {
		return nil, &SyntaxError{1, "is binary data; specify a text file with key=value lines"}
	}
	all := map[string]Property{}
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); i++ {
		line, number := strings.TrimLeft(lines[i], blanks), i+1
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		key, value, ok := strings.Cut(line, "=")
		if java {
			line, i = logicalLine(lines, i)
			if i+1 < len(lines) && spacedBackslash.MatchString(lines[i]) && !standsAlone.MatchString(lines[i+1]) {
				return nil, &SyntaxError{i + 1, "has a space after the backslash that continues the line; remove the space"}
			}
			key, value, ok = splitJava(line)
			if !ok {
				return nil, &SyntaxError{number, `has a malformed \uXXXX escape; escape a literal backslash as \\`}
			}
		} else if !ok && line[0] != '[' { // Confluent's Python examples have INI sections
			return nil, &SyntaxError{number, "has no equals sign; expected key=value"}
		}
		all[trim(key)] = Property{trim(value), number}
	}
	return all, nil
}

// trim is Java's String.trim.
func trim(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return r <= ' ' })
}

// decode returns UTF-8 with LF line ends. Java defines the file as ISO 8859-1 and
// librdkafka takes its bytes, so either fixed choice would change some password.
func decode(content []byte) string {
	text := input.Text(content)
	if !utf8.ValidString(text) {
		text, _ = charmap.ISO8859_1.NewDecoder().String(text) // every byte is a character
	}
	return text
}

// logicalLine joins lines[first] with its continuation lines.
func logicalLine(lines []string, first int) (joined string, last int) {
	var b strings.Builder
	for last = first; last < len(lines); last++ {
		line := strings.TrimLeft(lines[last], blanks)
		if backslashes := len(line) - len(strings.TrimRight(line, `\`)); backslashes%2 == 0 {
			b.WriteString(line)
			break
		}
		b.WriteString(line[:len(line)-1])
	}
	return b.String(), last
}

var javaKeyAndSeparator = regexp.MustCompile(`^((?:\\.|[^\\=: \t\f])*)[ \t\f]*[=:]?`)

func splitJava(line string) (key, value string, ok bool) {
	match := javaKeyAndSeparator.FindStringSubmatch(line)
	key, keyOK := unescape(match[1])
	value, valueOK := unescape(line[len(match[0]):])
	return key, value, keyOK && valueOK
}

// unescape works on UTF-16 code units, because two \u escapes can form one
// character.
func unescape(text string) (string, bool) {
	var units []uint16
	runes := []rune(text)
	for i := 0; i < len(runes); i++ {
		r := runes[i]
		if r == '\\' && i+1 < len(runes) {
			i++
			r = runes[i]
			if r == 'u' {
				unit, err := strconv.ParseUint(string(runes[i+1:min(i+5, len(runes))]), 16, 16)
				i += 4
				if err != nil || i >= len(runes) {
					return "", false
				}
				units = append(units, uint16(unit))
				continue
			}
			if at := strings.IndexRune("tnrf", r); at >= 0 {
				r = rune("\t\n\r\f"[at])
			}
		}
		units = utf16.AppendRune(units, r)
	}
	return string(utf16.Decode(units)), true
}
