package listener

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/property"
	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// The property and class names that select validation of signed tokens.
const (
	callbackHandlerProperty = "sasl.server.callback.handler.class"
	tokenHandler            = "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"
	legacyTokenHandler      = "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler"
)

// parseSecurity reads the listener's TLS and SASL properties.
func (l *Listener) parseSecurity(config *property.Config) error {
	scope := scope{config, "listener.name." + strings.ToLower(l.Name) + "."}
	switch l.protocol {
	case plaintext, saslPlaintext:
	case ssl, saslSSL:
		if err := l.parseTLS(scope); err != nil {
			return fmt.Errorf("listener %s: %w", l.Name, err)
		}
	default:
		return fmt.Errorf("listener.security.protocol.map: listener %s: unknown security protocol %s; expected %s, %s, %s or %s",
			l.Name, l.protocol, plaintext, ssl, saslPlaintext, saslSSL)
	}
	if l.protocol == plaintext || l.protocol == ssl {
		return nil
	}
	const size = "sasl.server.max.receive.size"
	n, err := strconv.ParseInt(scope.text(size), 10, 32)
	if err != nil {
		return fmt.Errorf("listener %s: %s=%s; expected a number of bytes", l.Name, size, scope.text(size))
	}
	l.saslMaxBytes = int32(n)
	l.sessions = make(map[sasl.Mechanism]time.Duration)
	for text := range strings.SplitSeq(scope.text("sasl.enabled.mechanisms"), ",") {
		m := sasl.Mechanism(strings.TrimSpace(text))
		if !m.Known() {
			return fmt.Errorf("sasl.enabled.mechanisms: listener %s: unsupported mechanism %s; expected one or more of %v", l.Name, m, sasl.Mechanisms())
		}
		if err := l.parseMechanism(m, scope); err != nil {
			return err
		}
		l.mechanisms = append(l.mechanisms, m)
	}
	return nil
}

// parseTLS reads the listener's TLS properties.
func (l *Listener) parseTLS(scope scope) error {
	stores := wire.Stores{
		KeyStore: scope.text("ssl.keystore.location"), Key: scope.text("ssl.keystore.key"), Chain: scope.text("ssl.keystore.certificate.chain"),
		TrustStore: scope.text("ssl.truststore.location"), Authorities: scope.text("ssl.truststore.certificates"),
		ClientAuth: scope.text("ssl.client.auth"), Protocols: scope.text("ssl.enabled.protocols"),
	}
	if l.protocol == saslSSL {
		// On SASL_SSL, Kafka honors ssl.client.auth only with the listener's prefix.
		stores.ClientAuth = cmp.Or(scope.config.Static()[scope.prefix+"ssl.client.auth"], "none")
	}
	for _, kind := range []string{"keystore", "truststore"} {
		location, form := scope.text("ssl."+kind+".location"), scope.text("ssl."+kind+".type")
		if location != "" && !strings.EqualFold(form, "PEM") {
			return fmt.Errorf("ssl.%s.type=%s; expected PEM", kind, form)
		}
	}
	var err error
	if l.principals, err = wire.ParsePrincipalRules(scope.text("ssl.principal.mapping.rules")); err != nil {
		return fmt.Errorf("ssl.principal.mapping.rules: %w", err)
	}
	l.tls, err = wire.NewTLS(stores)
	return err
}

// parseMechanism reads the properties of one SASL mechanism.
func (l *Listener) parseMechanism(m sasl.Mechanism, scope scope) error {
	prefix := strings.ToLower(string(m)) + "."
	name := scope.prefix + prefix + "sasl.jaas.config"
	line, ok := scope.config.Static()[name]
	if !ok {
		return fmt.Errorf("%s: no JAAS configuration for mechanism %s; expected %s required … ;", name, m, m.Module())
	}
	options, err := sasl.ParseJAAS(m, line)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if l.sessions[m], err = scope.milliseconds(prefix, "connections.max.reauth.ms"); err != nil {
		return err
	}
	switch m {
	case sasl.Plain:
		l.passwords = sasl.Passwords(options)
	case sasl.OAuthBearer:
		if l.tokens, err = tokenValidator(scope, prefix, options); err != nil {
			return fmt.Errorf("listener %s: %w", l.Name, err)
		}
	}
	return nil
}

// tokenValidator returns the validator for OAUTHBEARER. It accepts unsecured tokens by
// default, and checks signatures if the validator callback handler is configured.
func tokenValidator(scope scope, prefix string, options map[string]string) (sasl.TokenValidator, error) {
	text := func(name string) string { return scope.mechanismText(prefix, name) }
	switch class := text(callbackHandlerProperty); class {
	case "":
		return sasl.NewUnsecured(options)
	case tokenHandler, legacyTokenHandler:
	default:
		return nil, fmt.Errorf("%s=%s: unsupported handler; expected %s", callbackHandlerProperty, class, tokenHandler)
	}
	const address = "sasl.oauthbearer.jwks.endpoint.url"
	keys, err := wire.ReadKeys(text(address))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", address, err)
	}
	skew, err := strconv.Atoi(text("sasl.oauthbearer.clock.skew.seconds"))
	if err != nil {
		return nil, fmt.Errorf("sasl.oauthbearer.clock.skew.seconds: %w", err)
	}
	validator := sasl.Signed{
		Keys: keys, SubjectClaim: text("sasl.oauthbearer.sub.claim.name"),
		Issuer: text("sasl.oauthbearer.expected.issuer"), Skew: time.Duration(skew) * time.Second,
	}
	for audience := range strings.SplitSeq(text("sasl.oauthbearer.expected.audience"), ",") {
		audience = strings.TrimSpace(audience)
		if audience != "" {
			validator.Audience = append(validator.Audience, audience)
		}
	}
	return validator, nil
}

// scope resolves properties for one listener. A property with the listener's prefix
// overrides the unprefixed one.
type scope struct {
	config *property.Config
	prefix string // listener.name.NAME.
}

func (s scope) text(name string) string {
	if value, ok := s.config.Static()[s.prefix+name]; ok {
		return value
	}
	return s.config.String(name)
}

// mechanismText resolves a property for one SASL mechanism of the listener.
func (s scope) mechanismText(mechanism, name string) string {
	if value, ok := s.config.Static()[s.prefix+mechanism+name]; ok {
		return value
	}
	return s.text(name)
}

func (s scope) milliseconds(mechanism, name string) (time.Duration, error) {
	n, err := strconv.ParseInt(s.mechanismText(mechanism, name), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", name, err)
	}
	return time.Duration(n) * time.Millisecond, nil
}
