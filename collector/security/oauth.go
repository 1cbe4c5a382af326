package security

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"math"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/connect/keystore"
)

// OAuth configures the source of OAUTHBEARER tokens: TokenFile,
// GoogleMetadataURL, or else the client credentials grant at TokenURL.
type OAuth struct {
	// TokenURL is the token endpoint: http or https, without user information.
	TokenURL string
	// ClientID and ClientSecret authenticate to the endpoint.
	ClientID     string
	ClientSecret Secret
	// Scopes are requested from the endpoint.
	Scopes []string
	// Extensions are sent to brokers with the token (KIP-342).
	Extensions map[string]string
	// CAFile holds the CAs of the endpoint. Default: the system trust store.
	CAFile string
	// CAPassword opens CAFile if that is a truststore.
	CAPassword Secret

	// ClientAuth is how ClientSecret is sent. Default: ClientAuthBasic.
	ClientAuth ClientAuth
	// AssertionFile holds a JWT that replaces ClientSecret (RFC 7523), as in Azure
	// workload identity.
	AssertionFile string
	// Parameters are added to the token request.
	Parameters map[string]string

	// TokenFile holds a token that another process renews.
	TokenFile string

	// GoogleMetadataURL is the base URL of Google's metadata server.
	GoogleMetadataURL string
	// GooglePrincipal overrides the service account that the server reports.
	GooglePrincipal string
}

// ClientAuth is how a client secret is sent to a token endpoint.
type ClientAuth string

// The client authentication methods.
const (
	ClientAuthBasic    ClientAuth = "basic"     // percent-encoded, as in RFC 6749
	ClientAuthBasicRaw ClientAuth = "basic_raw" // not encoded, as Kafka's Java client sends it
	ClientAuthBody     ClientAuth = "body"      // as form parameters
)

func (o *OAuth) source() source {
	switch {
	case o.TokenFile != "":
		return source{"the token file " + o.TokenFile, o.fromFile}
	case o.GoogleMetadataURL != "":
		return source{"the Google metadata server " + displayURL(o.GoogleMetadataURL), o.fromGoogle}
	}
	return source{"the token endpoint " + displayURL(o.TokenURL), o.fromEndpoint}
}

func (o *OAuth) fromFile(_ context.Context, now time.Time) (credential, error) {
	token, err := readToken(o.TokenFile)
	c := credential{token: token, expires: now.Add(localLifetime)}
	if expires, ok := claimsOf(token).expires(); ok && expires.Before(c.expires) {
		c.expires = expires
	}
	return c, err
}

func (o *OAuth) roots() (*x509.CertPool, error) {
	var r secretReader
	roots, err := loadCAs(keystore.Source{Path: o.CAFile, Password: r.read("kafka.sasl.oauth.ca_password", o.CAPassword)})
	return roots, cmp.Or(r.err, err)
}

// fromEndpoint performs the client credentials grant (RFC 6749, section 4.4).
// golang.org/x/oauth2 can neither send a raw secret nor read a fractional
// expires_in.
func (o *OAuth) fromEndpoint(ctx context.Context, now time.Time) (credential, error) {
	roots, err := o.roots()
	if err != nil {
		return credential{}, err
	}
	header := http.Header{"Content-Type": {"application/x-www-form-urlencoded"}, "Accept": {"application/json"}}
	form := url.Values{"grant_type": {"client_credentials"}}
	if len(o.Scopes) > 0 {
		form.Set("scope", strings.Join(o.Scopes, " "))
	}
	for name, value := range o.Parameters {
		form.Set(name, value)
	}
	if err := o.authenticateClient(header, form); err != nil {
		return credential{}, err
	}
	e := endpoint{name: o.source().name, roots: roots, caSetting: "kafka.sasl.oauth.ca_file"}
	body, err := e.call(ctx, http.MethodPost, o.TokenURL, header, form.Encode())
	if err != nil {
		return credential{}, err
	}
	return parseTokenResponse(body, e.name, now)
}

func (o *OAuth) authenticateClient(header http.Header, form url.Values) error {
	if o.AssertionFile != "" {
		assertion, err := readToken(o.AssertionFile)
		form.Set("client_id", o.ClientID)
		form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
		form.Set("client_assertion", assertion)
		return err
	}
	var r secretReader
	id, secret := o.ClientID, r.read("kafka.sasl.oauth.client_secret", o.ClientSecret)
	if o.ClientAuth == ClientAuthBody {
		form.Set("client_id", id)
		form.Set("client_secret", secret)
		return r.err
	}
	if o.ClientAuth != ClientAuthBasicRaw {
		id, secret = url.QueryEscape(id), url.QueryEscape(secret)
	}
	header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(id+":"+secret)))
	return r.err
}

// fromGoogle wraps a service account's access token in the three-part format of
// Google's Managed Service for Apache Kafka.
func (o *OAuth) fromGoogle(ctx context.Context, now time.Time) (credential, error) {
	e := endpoint{name: o.source().name, direct: true}
	account := strings.TrimSuffix(o.GoogleMetadataURL, "/") + "/computeMetadata/v1/instance/service-accounts/default/"
	header := http.Header{"Metadata-Flavor": {"Google"}}
	subject := o.GooglePrincipal
	if subject == "" {
		email, err := e.call(ctx, http.MethodGet, account+"email", header, "")
		if err != nil {
			return credential{}, err
		}
		subject = strings.TrimSpace(string(email))
	}
	body, err := e.call(ctx, http.MethodGet, account+"token?scopes=https://www.googleapis.com/auth/cloud-platform", header, "")
	if err != nil {
		return credential{}, err
	}
	access, err := parseTokenResponse(body, e.name, now)
	if err != nil {
		return credential{}, err
	}
	payload, err := json.Marshal(claims{Issuer: "Google", Subject: subject, IssuedAt: float64(now.Unix()), Expiry: float64(access.expires.Unix())})
	encode := base64.RawURLEncoding.EncodeToString
	token := encode([]byte(`{"typ":"JWT","alg":"GOOG_OAUTH2_TOKEN"}`)) + "." + encode(payload) + "." + encode([]byte(access.token))
	return credential{token: token, secret: access.token, expires: access.expires}, err
}

// parseTokenResponse takes the lifetime from expires_in, else from the token's
// exp claim, else assumes one minute.
func parseTokenResponse(body []byte, from string, now time.Time) (credential, error) {
	var response struct {
		Token     string      `json:"access_token"`
		ExpiresIn json.Number `json:"expires_in"` // also accepts a quoted number
	}
	if json.Unmarshal(body, &response) != nil {
		form, _ := url.ParseQuery(string(body)) // older endpoints respond with a form
		response.Token, response.ExpiresIn = form.Get("access_token"), json.Number(form.Get("expires_in"))
	}
	if response.Token == "" {
		return credential{}, authError(nil, "%s returned no access token", from)
	}
	c := credential{token: response.Token, expires: now.Add(time.Minute)}
	if seconds, err := response.ExpiresIn.Float64(); err == nil && seconds != 0 {
		c.expires = now.Add(time.Duration(min(seconds, math.MaxInt32) * float64(time.Second)))
	} else if expires, ok := claimsOf(c.token).expires(); ok {
		c.expires = expires
	}
	return c, nil
}

// claims are registered claims of a JWT (RFC 7519). Only brokers verify them.
type claims struct {
	Issuer   string  `json:"iss"`
	Subject  string  `json:"sub"`
	IssuedAt float64 `json:"iat"`
	Expiry   float64 `json:"exp"`
}

func (c claims) expires() (time.Time, bool) { return time.Unix(int64(c.Expiry), 0), c.Expiry > 0 }

// claimsOf returns no claims for an opaque token.
func claimsOf(token string) (c claims) {
	if parts := strings.Split(token, "."); len(parts) == 3 {
		payload, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
		if err != nil || json.Unmarshal(payload, &c) != nil {
			return claims{}
		}
	}
	return c
}
