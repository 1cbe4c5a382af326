package metrics

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"strings"
	"unicode/utf8"
)

// MaxLabelValue is the maximum length of a label value, in characters.
const MaxLabelValue = 1024

// alteredSuffix ends every altered value: "~" and 128 bits of a hash.
var alteredSuffix = regexp.MustCompile(`~[0-9a-f]{32}$`)

const alteredSuffixLength = 33

// LabelValue returns the label value for a Kafka name, and whether it had to be
// altered. Valid UTF-8 of up to MaxLabelValue characters is unchanged. In any other
// name, invalid bytes become U+FFFD, and "~" and 32 hex digits of the name's SHA-256
// are appended. The name is truncated to fit MaxLabelValue.
//
// Different names get different values. A name that already ends like an altered value
// is therefore altered too.
func LabelValue(name string) (value string, altered bool) {
	if len(name) < alteredSuffixLength && utf8.ValidString(name) {
		return name, false // the common case
	}
	if utf8.RuneCountInString(name) <= MaxLabelValue && utf8.ValidString(name) && !alteredSuffix.MatchString(name) {
		return name, false
	}
	shown := []rune(strings.ToValidUTF8(name, "\uFFFD"))
	if most := MaxLabelValue - alteredSuffixLength; len(shown) > most {
		shown = shown[:most]
	}
	hash := sha256.Sum256([]byte(name))
	return string(shown) + "~" + hex.EncodeToString(hash[:16]), true
}
