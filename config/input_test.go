package config

import (
	"os"
	"strings"
	"testing"
)

// valueOf returns a setting's value, with a secret in plaintext.
func valueOf(c Config, key string) string {
	s, _ := lookUp(key)
	if s.secret != nil {
		return s.secret(&c).orEmpty()
	}
	return strings.Join(valueIn(s, &c), " + ")
}

func TestSpellingsInEverySource(t *testing.T) {
	for _, test := range []struct {
		key, want string
		forms     []string
	}{
		{"kafka.tls.enabled", "true", []string{"TRUE", "True", "yes", "on", "1", "true "}},
		{"collectors.audit", "false", []string{"FALSE", "No", "off", "0"}},
		{"kafka.sasl.mechanism", "SCRAM-SHA-512", []string{"scram-sha-512", "scram-sha512", "SCRAM_SHA_512"}},
		{"kafka.sasl.mechanism", "AWS_MSK_IAM", []string{"awsiam", "aws-msk-iam"}},
		{"log.level", "warn", []string{"WARN", "warning", "Warning"}},
		{"alerts.group_seen", "180h", []string{"7d12h", "1w12h", " 180h"}},
		{"cluster", "12", []string{"12"}},
		{"kafka.brokers", "a:1 + [::1]:2", []string{"a:1, [::1]:2", "a:1 [::1]:2", "a:1;[::1]:2", "PLAINTEXT://a:1,plaintext://[::1]:2"}},
		{"alerts.group_lag", `app-\d{1,3} 100 5m + [,(](a,b) 1 -`, []string{`app-\d{1,3} 100 5m,[,(](a,b) 1 -`}},
	} {
		s, _ := lookUp(test.key)
		for _, form := range test.forms {
			check := func(sources Sources) {
				t.Helper()
				loaded, err := Load(sources)
				if err != nil {
					t.Fatal(err)
				}
				if c, err := loaded.ValidatedOffline(); err != nil || valueOf(c, s.key) != test.want {
					t.Errorf("%s=%s: got %s, %v", s.key, form, valueOf(loaded.config, s.key), err)
				}
			}
			check(Sources{File: inFile(t, s.key+": "+form)})
			check(Sources{File: inFile(t, s.key+": '"+form+"'")})
			check(Sources{Environment: []string{s.environment() + "=" + form}})
			if s.kind != boolKind { // package cli handles switches with values
				check(Sources{Flags: parsed(t, "--"+s.flag+"="+form)})
			}
		}
	}
}

func TestAcceptedInput(t *testing.T) {
	const scram = "kafka.sasl: {mechanism: SCRAM-SHA-256, username: 'file:value', password: 'file:value'}\n"
	for _, test := range []struct{ file, args, env, key, want string }{
		{file: brokers + "topics: {include: [orders, ledger]}", key: "topics.include", want: "orders|ledger"},
		{file: brokers + "topics: {exclude: []}\n---\n", key: "topics.exclude"},
		{file: brokers, args: "--groups.exclude=a --groups.exclude=b", key: "groups.exclude", want: "a|b"},
		{args: "--bootstrap-server a:1 --kafka.brokers b:2", key: "kafka.brokers", want: "a:1 + b:2"},
		{args: "--bootstrap-server [a:1,b:2]", key: "kafka.brokers", want: "a:1 + b:2"},
		{args: "--bootstrap-server [::1]:1,[::2]:2", key: "kafka.brokers", want: "[::1]:1 + [::2]:2"},
		{env: `LSO_EXPORTER_KAFKA_BROKERS=["[::1]:1","b:2"]`, key: "kafka.brokers", want: "[::1]:1 + b:2"},
		{file: brokers + "log.level: warn", env: "LSO_EXPORTER_LOG_LEVEL= LSO_EXPORTER_SWEEP_INTERVAL=", key: "log.level", want: "warn"},
		{file: brokers + "topics.exclude: a", env: "LSO_EXPORTER_TOPICS_EXCLUDE=", key: "topics.exclude"},
		{file: "kafka: {bootstrap_servers: 'a:1'}", key: "kafka.brokers", want: "a:1"},
		{env: "LSO_EXPORTER_KAFKA_BOOTSTRAP_SERVER=a:1 LSO_EXPORTER_PORT=tcp://10.0.0.1:80 LSO_EXPORTER_PORT_80_TCP_PORT=80", key: "kafka.brokers", want: "a:1"},
		{file: scram, args: "--kafka.tls.enabled --kafka.brokers=SASL_SSL://a:1", key: "kafka.brokers", want: "a:1"},
		{file: brokers + scram, key: "kafka.sasl.username", want: "alice"},
		{file: brokers + scram, key: "kafka.sasl.password", want: "alice"},
		{file: "\xff\xfe" + strings.Join(strings.Split(brokers, ""), "\x00") + "\x00", key: "kafka.brokers", want: "kafka-1:9092"},
	} {
		sources := Sources{File: inFile(t, test.file), Flags: parsed(t, strings.Fields(test.args)...), Environment: strings.Fields(test.env)}
		if err := os.WriteFile("value", []byte("\uFEFFalice\r\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if c, err := loadAndValidate(sources); err != nil || valueOf(c, test.key) != test.want {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestRefusedInput(t *testing.T) {
	for _, test := range []struct{ file, env, want string }{
		{file: "kafka.brokers: SASL_SSL://a:1", want: "set kafka.tls.enabled and kafka.sasl.mechanism"},
		{file: "kafka.brokers: ssl://a:1", want: "set kafka.tls.enabled,"},
		{file: "kafka.brokers: 10.0.0.1", want: "must include a port"},
		{file: "topics.include: '*'", want: "use `.*`"},
		{file: "topics.include: '*-dlq'", want: "use `.*-dlq`"},
		{file: "topics.include: ['(a', 'b)']", want: "is not a regular expression"},
		{file: "kafka.brokers: '[::1]'", want: "must include a port"},
		{file: "kafka.brokers: '[::1]:1,[::2]'", want: `"[::2]" must include a port`},
		{file: "kafka.brokers: ['Endpoint=sb://x/;Key=hunter2']", want: `"<secret>": must be host:port, not a connection string`},
		{env: "LSO_EXPORTER_KAFKA_BROKERS=Endpoint=sb://x/;Key=hunter2,hunter2", want: `"<secret>": must be host:port, not a connection string`},
		{env: "LSO_EXPORTER_CONNECTION_STRING=Key=hunter2", want: "STRING is an unknown variable"},
		{file: "kafka.bootstrap.servers: a:1", want: "use kafka.brokers"},
		{file: "kafka: {bootstrapServers: a:1}", want: "use kafka.brokers"},
		{env: "LSO_EXPORTER_KAFKA_SASL_JAAS_CONFIG=hunter2", want: "--command-config"},
		{env: "LSO_EXPORTER_SIDECAR=true", want: "use the flag --sidecar"},
		{env: "LSO_EXPORTER_KAFKA_TLS_ENABLED=", want: "must be true or false"},
		{env: "LSO_EXPORTER_KAFKA_SASL_MECHANISM=", want: "must be one of"},
		{env: "LSO_EXPORTER_WEB_LISTEN_ADDRESS=", want: "is empty"},
		{env: "LSO_EXPORTER_PORT=9999", want: "web.listen_address"},
		{env: "LSO_EXPORTER_WEB_PORT=9999", want: "web.listen_address"},
		{file: "cluster: " + strings.Repeat("{a: ", 9000) + strings.Repeat("}", 9000), want: "more than 32 levels"},
		{file: "cluster: " + strings.Repeat("[", 500_000), want: "max depth"},
		{file: strings.Repeat("k: v\n", 60_000), want: "\nand 59980 more"},
		{file: "kafka.brokers: " + strings.Repeat("a:1,", 2000), want: "more than 1000 entries"},
	} {
		_, err := loadAndValidate(Sources{File: inFile(t, test.file), Environment: []string{test.env}})
		if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "hunter2") || strings.Count(err.Error(), "\n") > maxProblems {
			t.Errorf("%.60s%s: got %.300v, want %s", test.file, test.env, err, test.want)
		}
	}
}

// Whichever file is passed to whichever flag, no error reveals its content.
func TestWrongFilesAreNotQuoted(t *testing.T) {
	for _, content := range []string{
		"security.protocol=SSL\nssl.key.password=hunter2\nssl.provider=hunter2", "hunter2", "PW=hunter2: x", "admin: hunter2", "- hunter2",
		"data:\n  pin: hunter2", `{"auth": "hunter2"}`, "a: 1\n---\nhunter2", "a: 'hunter2", "-----BEGIN PRIVATE KEY-----\nhunter2\n",
		"kafka: {sasl: {password: *hunter2}}", "kafka: {sasl: {password: !hunter2 a}}", "kafka: {sasl: {password: a,hunter2}}",
		"kafka: hunter2", "cluster: {pin: hunter2}", "basic_auth_users: hunter2", "basic_auth_users: {a: hunter2}",
		"kafka:\n  tls:\n    key_file: |\n      -----BEGIN PRIVATE KEY-----\n      hunter2",
	} {
		for _, flag := range []string{"config.file", "command-config", "web.config.file", "kafka.tls.ca-file", "kafka.tls.keystore-file"} {
			flags := parsed(t, "--kafka.brokers=a:1", "--kafka.tls.enabled", "--"+flag+"="+inFile(t, content))
			if _, err := loadAndValidate(Sources{File: flags.File, Flags: flags}); err == nil || strings.Contains(err.Error(), "hunter") {
				t.Errorf("%q as --%s: %v", content, flag, err)
			}
		}
	}
}
