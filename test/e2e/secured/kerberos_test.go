package secured

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// startKDC runs MIT's KDC on loopback and returns a client's environment.
func (w *world) startKDC(t *testing.T) []string {
	address := daemon.FreeAddress(t)
	config := w.write(t, "krb5.conf", "[libdefaults]\n default_realm = TEST\n dns_lookup_kdc = false\n dns_lookup_realm = false\n dns_canonicalize_hostname = false\n rdns = false\n[realms]\n TEST = {\n  kdc = "+address+"\n }\n")
	w.write(t, "kdc.conf", "[realms]\n TEST = {\n  kdc_listen = "+address+"\n  kdc_tcp_listen = "+address+"\n  database_name = {dir}/principals\n  key_stash_file = {dir}/stash\n }\n")
	w.runTools(t, "kdb5_util create -s -P master")
	for _, principal := range []string{"lso", "kafka/localhost"} {
		name, _, _ := strings.Cut(principal, "/")
		w.runTools(t, "kadmin.local addprinc -randkey +requires_preauth "+principal, "kadmin.local ktadd -k "+name+".keytab "+principal)
	}
	table, err := keytab.Load(w.file("lso.keytab"))
	if err != nil {
		t.Fatal(err)
	}
	w.secrets["keytab"] = string(table.Entries[0].Key.KeyValue)
	daemon.Start(t, w.tool(t, "krb5kdc -n"))
	return []string{"KRB5_CONFIG=" + config}
}

func (w *world) kerberosModule(principal string) string {
	name, _, _ := strings.Cut(principal, "/")
	return fmt.Sprintf(`com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="%s" principal="%s@TEST";`, w.file(name+".keytab"), principal)
}

func (w *world) startKerberizedKafka(t *testing.T, version string) *kafka.Cluster {
	all := w.properties("")
	all["super.users"] += ";User:lso"
	all["sasl.kerberos.service.name"] = "kafka"
	all["listener.name.login.sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-512"
	all["listener.name.kerberos.sasl.enabled.mechanisms"] = "GSSAPI"
	all["listener.name.kerberos.gssapi.sasl.jaas.config"] = w.kerberosModule("kafka/localhost")
	cluster := kafka.StartFor(t, kafka.Config{
		Version: version, Brokers: 1, Properties: all, Secured: &kafka.Security{Scram: w.scram()},
		Listeners: map[string]string{"MTLS": "SSL", "ELSEWHERE": "SSL", "LOGIN": "SASL_SSL", "KERBEROS": "SASL_PLAINTEXT"},
		JVM:       []string{"-Djava.security.krb5.conf=" + w.file("krb5.conf")},
	})
	w.seed = cluster.Bootstrap()[0]
	w.createTopic(t)
	return cluster
}

// rotateKeytab starts the exporter with outdated keys and then replaces the file.
func (w *world) rotateKeytab(t *testing.T, environment []string, address string) {
	w.runTools(t, "kadmin.local ktadd -k new.keytab lso")
	s := serve(t, environment, "--bootstrap-server", address, "--sweep.interval=2s", "--kafka.sasl.mechanism=GSSAPI",
		"--kafka.sasl.kerberos.principal=lso", "--kafka.sasl.kerberos.keytab-file="+w.file("lso.keytab"))
	s.until("the KDC rejects the keys", func() bool { return strings.Contains(s.Output(), "got no ticket") })
	w.runTools(t, "mv new.keytab lso.keytab")
	s.until("the new keytab is in use", func() bool { return s.sample(seen) == "0" })
	requireNoLeak(t, s.pages()+s.Output(), w.secrets["keytab"])
}
