// Package quote keeps names from Kafka inert in sentences and in printed commands. Whoever can use
// the cluster chooses those names.
package quote

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// plain reports whether a name needs no quotes in a sentence or a shell.
func plain(name string) bool {
	special := func(r rune) bool {
		alphanumeric := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
		return !alphanumeric && !strings.ContainsRune("_.:/=+,@-", r)
	}
	return name != "" && !strings.ContainsFunc(name, special)
}

// Name quotes a name if it has special characters.
func Name(s string) string {
	if plain(s) {
		return s
	}
	return strconv.Quote(s)
}

// prints reports whether a decoded rune is valid and printable.
func prints(r rune, size int) bool {
	return strconv.IsPrint(r) && !(r == utf8.RuneError && size == 1)
}

// Printable escapes the non-printing characters of untrusted text.
func Printable(s string) string {
	if plain(s) {
		return s
	}
	var b strings.Builder
	for i := 0; i < len(s); {
		r, size := utf8.DecodeRuneInString(s[i:])
		if prints(r, size) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.Quote(s[i:i+size]), `"`))
		}
		i += size
	}
	return b.String()
}
