package ciphers

import (
	"crypto/tls"
	"slices"
	"strings"
	"testing"
)

func TestOpenSSLNames(t *testing.T) {
	for list, want := range map[string][]uint16{
		"ECDHE-RSA-AES256-GCM-SHA384:DHE-RSA-AES128-SHA": {tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384},
		"ECDHE-ECDSA-CHACHA20-POLY1305":                  {tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256},
		"ECDHE-RSA-AES128-SHA, ECDHE-RSA-RC4-SHA":        {tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA},
	} {
		names, _ := FromOpenSSL(list)
		if got, err := Select(names); err != nil || !slices.Equal(got.TLS12, want) || len(got.TLS13) != 3 {
			t.Errorf("%s: %v, %v", list, got, err)
		}
	}
}

// A list with an exclusion is never accepted, because its rule would be ignored.
func FuzzFromOpenSSL(f *testing.F) {
	f.Add("HIGH:!aNULL")
	f.Add("ECDHE-RSA-AES128-SHA:!SHA1")
	f.Add("ECDHE-RSA-AES128-SHA")
	f.Fuzz(func(t *testing.T, list string) {
		names, ok := FromOpenSSL(list)
		if _, err := Select(names); ok != (err == nil) || ok && strings.ContainsAny(list, "!@+") {
			t.Errorf("%q: %v, %v, %v", list, names, ok, err)
		}
	})
}
