package identity

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Likeness is how closely a producer's name matches a group's. Kafka does not link the two, so their names
// are often the only sign that they are one application.
type Likeness uint8

// The likenesses.
const (
	Unrelated Likeness = iota
	// Similar: one name adds words to the other, as billing_sink-0 does to billing. That is enough for a
	// warning. It removes a page only if both have also failed at the same time.
	Similar
	// Equal: the producer's application or transactional ID is the group's name.
	Equal
)

// Compare returns the likeness of a group and a producer. Either name of the producer may be empty.
func Compare(group, application, transactionalID string) Likeness {
	likeness := Unrelated
	for _, name := range [...]string{application, transactionalID} {
		switch {
		case name == "", name == Unnamed, group == "":
		case name == group:
			return Equal
		case extends(name, group), extends(group, name):
			likeness = Similar
		}
	}
	return likeness
}

// Ends returns the first and the last word of a name, whatever their case. Two generations of a group share one of
// them, as shipping-blue does with shipping-green, and blue-shipping with green-shipping.
func Ends(name string) (first, last string) {
	var words []string
	var before string
	for stem := range stems(name) {
		if word := strings.Trim(stem[len(before):], "-"); word != "" {
			words = append(words, word)
		}
		before = stem
	}
	if len(words) == 0 {
		return name, name
	}
	return words[0], words[len(words)-1]
}

// extends reports whether a name begins with the words of a stem. Case and the choice of separator do not matter.
func extends(name, stem string) bool {
	var last rune
	for _, want := range stem {
		got, size := utf8.DecodeRuneInString(name)
		if size == 0 || fold(got) != fold(want) {
			return false
		}
		last, name = got, name[size:]
	}
	next, _ := utf8.DecodeRuneInString(name)
	return name == "" || beginsWord(last, next)
}

// beginsWord reports whether a word ends between two characters, as in billing-0, billing0 and billingSink.
func beginsWord(last, next rune) bool {
	if isSeparator(last) || isSeparator(next) {
		return true
	}
	edgeOfNumber := unicode.IsDigit(last) != unicode.IsDigit(next)
	camelCase := unicode.IsLower(last) && unicode.IsUpper(next)
	return edgeOfNumber || camelCase
}

func isSeparator(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }

func fold(r rune) rune {
	if isSeparator(r) {
		return '-'
	}
	return unicode.ToLower(r)
}
