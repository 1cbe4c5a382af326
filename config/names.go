package config

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/lso-exporter/lso-exporter/internal/input/properties"
)

// namingProperties lists the client properties that name an application, each with the
// setting that it implies and the suffix that clients append to it.
var namingProperties = []struct{ property, key, suffix string }{
	{"group.id", "groups.include", ""},
	{"application.id", "groups.include", ""},
	{"transactional.id", "scope.transactional_ids", ""},
	// Kafka Streams appends a process ID and a thread, or before KIP-447 a task ID.
	{"application.id", "scope.transactional_ids", `-(?:[[:xdigit:]]{8}-[[:xdigit:]-]{27}-\d+|\d+_\d+)`},
	// Spring appends a number, and Kafka Streams a thread.
	{"client.id", "scope.client_id", `(?:-\d+|-StreamThread-.*)?`},
}

// An applicationName is the value of a scope or filter setting that client properties imply.
type applicationName struct {
	key, pattern string
	property     string // the first that contributes
	line         int
}

// applicationNames returns the names in a client properties file. A name that is not
// literal text is skipped, because the file is valid without it.
func applicationNames(file map[string]properties.Property) (names []applicationName) {
	for _, n := range namingProperties {
		name := strings.TrimSpace(file[n.property].Value)
		if name == "" || strings.Contains(name, "${") || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
			continue
		}
		pattern := regexp.QuoteMeta(name) + n.suffix
		if at := slices.IndexFunc(names, func(a applicationName) bool { return a.key == n.key }); at >= 0 {
			names[at].pattern += "|" + pattern
		} else {
			names = append(names, applicationName{n.key, pattern, n.property, file[n.property].Line})
		}
	}
	return names
}
