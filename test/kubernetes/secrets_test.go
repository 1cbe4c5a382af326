package kubernetes

import (
	"regexp"
	"strings"
	"testing"
)

// saslVariables are those that the guide names in place of a client certificate.
const saslVariables = `- {name: LSO_EXPORTER_KAFKA_SASL_MECHANISM, value: SCRAM-SHA-512}
- {name: LSO_EXPORTER_KAFKA_SASL_USERNAME, value: lso-exporter}
- {name: LSO_EXPORTER_KAFKA_SASL_PASSWORD, valueFrom: {secretKeyRef: {name: my-user, key: password}}}
`

var (
	clientCertificateLines = regexp.MustCompile(`.*_TLS_(CERT|KEY)_PEM.*\n`)
	commandConfigLines     = regexp.MustCompile(`.*(_COMMAND_CONFIG|volumes:).*\n`)
)

// storeExistingSecrets creates a user, and the two Secrets that Strimzi would give its application.
func (s *story) storeExistingSecrets() {
	s.createUser()
	shell(s.t, s.dir, `kubectl create secret generic my-cluster-cluster-ca-cert --from-file ca.crt
		kubectl create secret generic my-user --from-literal password=PASSWORD`)
}

// useExistingSecrets changes the guide's kustomization as "Credentials in existing Secrets" says for SASL.
func (w workload) useExistingSecrets(t *testing.T, kustomization string) string {
	mutualTLS := w.fromGuide(t, "- {name: LSO_EXPORTER_KAFKA_TLS_ENABLED")
	variables := clientCertificateLines.ReplaceAllString(mutualTLS, "") + saslVariables
	return addVariables(commandConfigLines.ReplaceAllString(kustomization, ""), variables)
}

// addVariables continues the list of variables with which the guide's kustomization ends.
func addVariables(kustomization, variables string) string {
	lines := strings.Split(strings.TrimSpace(kustomization), "\n")
	indent, _, _ := strings.Cut(lines[len(lines)-1], "-")
	for variable := range strings.Lines(variables) {
		kustomization += indent + variable
	}
	return kustomization
}
