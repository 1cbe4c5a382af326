package security

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/lso-exporter/lso-exporter/test/certificates"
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

func TestTheLinesOfKrb5ConfAreLimited(t *testing.T) {
	const realm = " R%d.EXAMPLE.TEST = {\n  kdc = a.example.test\n  kdc = b.example.test\n  admin_server = a.example.test\n }\n"
	manyRealms := "[realms]\n"
	for n := range 1000 {
		manyRealms += fmt.Sprintf(realm, n)
	}
	table := keytab.New()
	if err := table.AddEntry("lso", "TEST", "password", time.Time{}, 1, etypeID.RC4_HMAC); err != nil {
		t.Fatal(err)
	}
	keys, _ := table.Marshal()
	dir := t.TempDir()
	for content, want := range map[string]string{
		manyRealms:                    "<nil>",
		strings.Repeat("\n", 100_000): "has more than 10,000 lines; remove",
		strings.Repeat("\r", 100_000): "has more than 10,000 lines; remove",
	} {
		_, err := Kerberos{
			Principal:  "lso@TEST",
			KeytabFile: certificates.WriteFile(t, dir, "keytab", keys), ConfigFile: certificates.WriteFile(t, dir, "krb5.conf", []byte(content)),
		}.newClient()
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.20q: %v, want %q", content, err, want)
		}
	}
}
