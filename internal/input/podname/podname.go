// Package podname finds a pod's name in the IDs of Kafka clients.
package podname

import (
	"strings"
	"unicode"
)

// In reports whether id contains name with no letter or digit next to it, so that app-10
// does not contain app-1. An empty name is in no ID.
func In(id, name string) bool {
	alphanumeric := func(at int) bool {
		return at >= 0 && at < len(id) && (unicode.IsLetter(rune(id[at])) || unicode.IsDigit(rune(id[at])))
	}
	for at := 0; name != "" && at < len(id); at++ {
		if strings.HasPrefix(id[at:], name) && !alphanumeric(at-1) && !alphanumeric(at+len(name)) {
			return true
		}
	}
	return false
}
