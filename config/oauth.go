package config

import (
	"cmp"
	"errors"
	"net"
	"regexp"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/connect/keystore"
)

// OAuth configures OAUTHBEARER. The fields mirror the settings in
// kafka.sasl.oauth; validation fills in the defaults of the chosen Source.
type OAuth struct {
	// TokenURL has the scheme http or https, and no user information.
	TokenURL     string
	ClientID     string
	ClientSecret Secret
	Scopes       []string
	// Extensions are NAME=VALUE entries with distinct names.
	Extensions []string
	CAFile     string

	Source, ClientAuth       string
	CAPassword               Secret
	TokenFile, AssertionFile string
	// Parameters are NAME=VALUE entries with distinct names.
	Parameters             []string
	MetadataURL, Principal string
}

var oauthSettings = []setting{
	optionalChoice("kafka.sasl.oauth.source", "kafka.sasl.oauth.source", "Source of tokens. Default: file if token_file is set, else client_credentials.",
		func(c *Config) *string { return &c.Kafka.SASL.OAuth.Source }, "client_credentials", sourceFile, sourceAzure, sourceGoogle),
	endpoint("kafka.sasl.oauth.token_url", "kafka.sasl.oauth.token-url", "URL of the token endpoint. Default for azure: from `AZURE_AUTHORITY_HOST` and `AZURE_TENANT_ID`.",
		func(c *Config) *string { return &c.Kafka.SASL.OAuth.TokenURL }),
	textOrFile("kafka.sasl.oauth.client_id", "kafka.sasl.oauth.client-id", "OAuth client ID, or `file:/path`. Default for azure: `AZURE_CLIENT_ID`.",
		func(c *Config) *string { return &c.Kafka.SASL.OAuth.ClientID }),
	secret("kafka.sasl.oauth.client_secret", "kafka.sasl.oauth.client-secret", "OAuth client secret, preferably as `file:/path` or `${NAME}`.",
		func(c *Config) *Secret { return &c.Kafka.SASL.OAuth.ClientSecret }),
	optionalChoice("kafka.sasl.oauth.client_auth", "kafka.sasl.oauth.client-auth", "How the secret is sent: in a percent-encoded header (the default), in a raw header as Java sends it, or in the body.",
		func(c *Config) *string { return &c.Kafka.SASL.OAuth.ClientAuth }, "basic", "basic_raw", "body"),
	readable(filePath("kafka.sasl.oauth.assertion_file", "kafka.sasl.oauth.assertion-file", "File with a JWT that replaces the client secret. Default for azure: `AZURE_FEDERATED_TOKEN_FILE`.",
		func(c *Config) *string { return &c.Kafka.SASL.OAuth.AssertionFile })),
	texts("kafka.sasl.oauth.scopes", "kafka.sasl.oauth.scopes", "Scopes to request. Default for azure: `https://HOST/.default`, with the first bootstrap host.",
		func(c *Config) *[]string { return &c.Kafka.SASL.OAuth.Scopes }, scope),
	pairs("kafka.sasl.oauth.parameters", "kafka.sasl.oauth.parameters", "Additional NAME=VALUE parameters of the token request, such as `audience`.",
		func(c *Config) *[]string { return &c.Kafka.SASL.OAuth.Parameters }, parameter),
	pairs("kafka.sasl.oauth.extensions", "kafka.sasl.oauth.extensions", "SASL extensions sent to brokers, as NAME=VALUE.",
		func(c *Config) *[]string { return &c.Kafka.SASL.OAuth.Extensions }, extension),
	verified(filePath("kafka.sasl.oauth.ca_file", "kafka.sasl.oauth.ca-file", "CA certificates that verify the token endpoint, in any form of kafka.tls.ca_file. Default: the system trust store.",
		func(c *Config) *string { return &c.Kafka.SASL.OAuth.CAFile }), checkEndpointCA),
	secret("kafka.sasl.oauth.ca_password", "kafka.sasl.oauth.ca-password", "Password of a truststore in kafka.sasl.oauth.ca_file.",
		func(c *Config) *Secret { return &c.Kafka.SASL.OAuth.CAPassword }),
	readable(filePath("kafka.sasl.oauth.token_file", "kafka.sasl.oauth.token-file", "File with a token that another process renews. It is read for each authentication.",
		func(c *Config) *string { return &c.Kafka.SASL.OAuth.TokenFile })),
	endpoint("kafka.sasl.oauth.metadata_url", "kafka.sasl.oauth.metadata-url", "Metadata server for google. Default: the host in `GCE_METADATA_HOST`, else `http://metadata.google.internal`.",
		func(c *Config) *string { return &c.Kafka.SASL.OAuth.MetadataURL }),
	plainText("kafka.sasl.oauth.principal", "kafka.sasl.oauth.principal", "Principal for google. Default: `GOOGLE_MANAGED_KAFKA_AUTH_PRINCIPAL`, else the service account's email address.",
		func(c *Config) *string { return &c.Kafka.SASL.OAuth.Principal }, oneLine),
}

func (o *OAuth) resolve(environment map[string]string, brokers []string) saslMode {
	if o.TokenFile != "" {
		setDefault(&o.Source, sourceFile)
	}
	mode := saslMode{name: "kafka.sasl.oauth.source " + cmp.Or(o.Source, "client_credentials"), section: "kafka.sasl.oauth"}
	request := []string{"scopes", "parameters", "ca_file", "ca_password"}
	switch {
	case o.Source == sourceFile:
		mode.required = []string{"token_file"}
	case o.Source == sourceGoogle:
		setDefault(&o.MetadataURL, "http://"+cmp.Or(environment["GCE_METADATA_HOST"], "metadata.google.internal"))
		setDefault(&o.Principal, environment["GOOGLE_MANAGED_KAFKA_AUTH_PRINCIPAL"])
		mode.optional = []string{"metadata_url", "principal"}
	case o.Source == sourceAzure:
		o.setAzureDefaults(environment, brokers)
		mode.required, mode.optional = []string{"token_url", "client_id", "assertion_file"}, request
	case o.AssertionFile != "":
		mode.name = "kafka.sasl.oauth.assertion_file"
		mode.required, mode.optional = []string{"token_url", "client_id", "assertion_file"}, request
	default:
		mode.required, mode.optional = []string{"token_url", "client_id", "client_secret"}, append(request, "client_auth")
	}
	mode.optional = append(mode.optional, "source", "extensions")
	return mode
}

// setAzureDefaults reads the variables that the workload identity webhook sets.
func (o *OAuth) setAzureDefaults(environment map[string]string, brokers []string) {
	if authority, tenant := environment["AZURE_AUTHORITY_HOST"], environment["AZURE_TENANT_ID"]; authority != "" && tenant != "" {
		setDefault(&o.TokenURL, strings.TrimSuffix(authority, "/")+"/"+tenant+"/oauth2/v2.0/token")
	}
	setDefault(&o.ClientID, environment["AZURE_CLIENT_ID"])
	setDefault(&o.AssertionFile, environment["AZURE_FEDERATED_TOKEN_FILE"])
	if len(o.Scopes) == 0 && len(brokers) > 0 {
		host, _, _ := net.SplitHostPort(brokers[0])
		o.Scopes = []string{"https://" + host + "/.default"}
	}
}

func checkEndpointCA(c *Config) error {
	o := c.Kafka.SASL.OAuth
	if o.CAFile != "" && strings.HasPrefix(o.TokenURL, "http:") {
		return errors.New("has no effect with an http token_url; use https, or remove it")
	}
	_, err := keystore.CAs(keystore.Source{Path: o.CAFile, Password: o.CAPassword.orEmpty()})
	return err
}

var (
	scopeToken    = regexp.MustCompile(`^[\x21\x23-\x5B\x5D-\x7E]+$`)     // RFC 6749, section 3.3
	extensionForm = regexp.MustCompile(`^[A-Za-z]+=[\x21-\x7E \t\r\n]+$`) // RFC 7628, section 3.1
)

func scope(text string) error {
	if !scopeToken.MatchString(text) {
		return errors.New("must be an OAuth scope without spaces, quotes or backslashes")
	}
	return nil
}

func parameter(text string) error {
	if strings.Index(text, "=") < 1 {
		return errors.New("must be NAME=VALUE")
	}
	return nil
}

func extension(text string) error {
	if !extensionForm.MatchString(text) || strings.HasPrefix(strings.ToLower(text), "auth=") {
		return errors.New("must be NAME=VALUE, where NAME has only letters and is not auth")
	}
	return nil
}
