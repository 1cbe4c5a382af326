package security

import (
	"slices"
	"testing"
)

func TestKrb5FilesThatJavaReads(t *testing.T) {
	const realm = "[realms]\n TEST = {\n  auth_to_local_names = {\n   a = b\n  }\n  # x = {\n  kdc = k:88\n }\n"
	for defaults, lookup := range map[string]bool{"": true, " # dns_lookup_kdc = false\n": true, " dns_lookup_kdc = false\n": false} {
		config, err := parseKrb5("[libdefaults]\n default_realm = TEST\n" + defaults + realm)
		if err != nil || config.LibDefaults.DNSLookupKDC != lookup || !slices.Equal(config.Realms[0].KDC, []string{"k:88"}) {
			t.Errorf("%q: %+v, %v", defaults, config, err)
		}
	}
}
