package metrics

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"unicode/utf8"
)

// MaxLabelBytes is the maximum length of a label value. Hosted services reject a whole scrape
// for one long value.
const MaxLabelBytes = 511

// alteredSuffixLength is the length of what ends every altered value: "~" and 128 bits of a hash.
const alteredSuffixLength = 33

// looksAltered reports whether a name has such a suffix.
func looksAltered(name string) bool {
	at := len(name) - alteredSuffixLength
	return at >= 0 && name[at] == '~' && strings.Trim(name[at+1:], "0123456789abcdef") == ""
}

// LabelValue returns the label value for a Kafka name, and whether it had to be
// altered. Valid UTF-8 of up to MaxLabelBytes is unchanged. In any other
// name, invalid bytes become U+FFFD, and "~" and 32 hex digits of the name's SHA-256
// are appended. The name is truncated to fit MaxLabelBytes.
//
// Different names get different values. A name that already ends like an altered value
// is therefore altered too.
func LabelValue(name string) (value string, altered bool) {
	if len(name) <= MaxLabelBytes && utf8.ValidString(name) && !looksAltered(name) {
		return name, false
	}
	shown := strings.ToValidUTF8(name, "\uFFFD")
	if most := MaxLabelBytes - alteredSuffixLength; len(shown) > most {
		shown = strings.ToValidUTF8(shown[:most], "") // without a character that was cut in two
	}
	hash := sha256.Sum256([]byte(name))
	return shown + "~" + hex.EncodeToString(hash[:16]), true
}
