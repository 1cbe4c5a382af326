// Package ciphers interprets the cipher lists of Java and OpenSSL.
package ciphers

import (
	"crypto/tls"
	"errors"
	"regexp"
	"slices"
	"strings"
)

// A List holds the supported suites of a cipher list, by protocol version.
type List struct{ TLS12, TLS13 []uint16 }

// Select returns the secure suites among IANA names, as Java writes them. It skips all
// other names: offering fewer suites than allowed is safe.
func Select(names []string) (List, error) {
	var l List
	for _, suite := range tls.CipherSuites() {
		switch {
		case !slices.Contains(names, suite.Name):
		case slices.Contains(suite.SupportedVersions, tls.VersionTLS13):
			l.TLS13 = append(l.TLS13, suite.ID)
		default:
			l.TLS12 = append(l.TLS12, suite.ID)
		}
	}
	if l.TLS12 == nil && l.TLS13 == nil {
		return l, errors.New("names no supported cipher suite; add one such as TLS_AES_256_GCM_SHA384 or TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384")
	}
	return l, nil
}

var (
	toOpenSSL = strings.NewReplacer("TLS_", "", "WITH_", "", "AES_", "AES", "CBC_", "", "POLY1305_SHA256", "POLY1305", "_", "-")
	// openSSLName matches a suite, as opposed to a rule such as HIGH or !SHA1.
	openSSLName = regexp.MustCompile(`^[A-Z0-9]+(?:-[A-Z0-9]+)+$`)
)

// FromOpenSSL returns the IANA names for a list of OpenSSL's suite names. Such a list
// does not restrict TLS 1.3. It reports false for a list with rules.
func FromOpenSSL(list string) (names []string, ok bool) {
	entries := strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(":, ", r) })
	if slices.ContainsFunc(entries, func(entry string) bool { return !openSSLName.MatchString(entry) }) {
		return nil, false
	}
	for _, suite := range tls.CipherSuites() {
		if slices.Contains(suite.SupportedVersions, tls.VersionTLS13) || slices.Contains(entries, toOpenSSL.Replace(suite.Name)) {
			names = append(names, suite.Name)
		}
	}
	return names, true
}
