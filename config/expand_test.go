package config

import (
	"strings"
	"testing"
)

func TestOnlyAWholeReferenceIsExpandedInAFlagOrVariable(t *testing.T) {
	for given, want := range map[string]string{
		"--kafka.sasl.password=${PASSWORD}": "hunter2",
		"SASL_PASSWORD=${PASSWORD}":         "hunter2",
		"SASL_PASSWORD=${NESTED}":           "${PASSWORD}",
		"SASL_PASSWORD=a${PASSWORD}":        "a${PASSWORD}",
		"SASL_PASSWORD=${PASSWORD}${UNSET}": "${PASSWORD}${UNSET}",
		"SASL_PASSWORD=$${PASSWORD}":        "$${PASSWORD}",
		"SASL_PASSWORD=${1}":                "${1}",
	} {
		l, err := loadWith(t, given, "PASSWORD=hunter2", "NESTED=${PASSWORD}")
		if err != nil {
			t.Fatalf("%s: %v", given, err)
		}
		if got := l.config.Kafka.SASL.Password.orEmpty(); got != want {
			t.Errorf("%s gives %q, want %q", given, got, want)
		}
		var printed strings.Builder
		if err := l.Print(&printed); err != nil || strings.Contains(printed.String(), want) {
			t.Errorf("%s: the printed configuration has the secret, or failed: %v", given, err)
		}
	}
}

func TestASecretMustReferToASetVariable(t *testing.T) {
	for _, given := range []string{"--kafka.tls.key-password=${UNSET}", "SASL_OAUTH_CLIENT_SECRET=${UNSET}"} {
		if _, err := loadWith(t, given); err == nil || !strings.Contains(err.Error(), "UNSET, which is not set") {
			t.Errorf("%s: %v", given, err)
		}
	}
}

func TestAPodsCommandsRepeatTheReferenceToASecret(t *testing.T) {
	l, err := loadWith(t, "--kafka.sasl.password=${PASSWORD}", "PASSWORD=hunter2", "POD_NAMESPACE=n", "POD_CONTAINER=c", "POD_NAME=p")
	if err != nil {
		t.Fatal(err)
	}
	if flags := l.pod().Flags; flags[len(flags)-1] != [2]string{"--kafka.sasl.password", "${PASSWORD}"} {
		t.Errorf("flags: %q", flags)
	}
}
