package security

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// An authenticator is a sasl.Mechanism that uses the current credentials for
// each authentication.
type authenticator struct {
	login    *Login
	now      func() time.Time
	cache    *cache          // for OAUTHBEARER and AWS_MSK_IAM
	kerberos *kerberosClient // for GSSAPI
}

func newAuthenticator(s Settings) (a *authenticator, err error) {
	a = &authenticator{login: s.Login, now: s.Now}
	switch s.Login.Mechanism {
	case Plain, ScramSHA256, ScramSHA512:
	case OAuthBearer:
		a.cache = newCache(s.Login.OAuth.source(), s)
		_, err = s.Login.OAuth.roots()
	case AWSMSKIAM:
		a.cache = newCache(s.Login.AWS.source(), s)
	case GSSAPI:
		a.kerberos, err = newKerberosClient(s.Login.Kerberos, s.ConnectTimeout)
	default:
		err = fmt.Errorf("unsupported SASL mechanism %q", s.Login.Mechanism)
	}
	return a, err
}

// Name implements sasl.Mechanism.
func (a *authenticator) Name() string { return string(a.login.Mechanism) }

// Authenticate implements sasl.Mechanism.
func (a *authenticator) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	c, err := a.credential(ctx)
	if err != nil {
		return nil, nil, err
	}
	switch a.login.Mechanism {
	case Plain:
		return plain.Auth{User: a.login.User, Pass: c.secret}.AsMechanism().Authenticate(ctx, address)
	case ScramSHA256:
		return scram.Auth{User: a.login.User, Pass: c.secret}.AsSha256Mechanism().Authenticate(ctx, address)
	case ScramSHA512:
		return scram.Auth{User: a.login.User, Pass: c.secret}.AsSha512Mechanism().Authenticate(ctx, address)
	case OAuthBearer:
		return oauth.Auth{Token: c.token, Extensions: a.login.OAuth.Extensions}.AsMechanism().Authenticate(ctx, address)
	case AWSMSKIAM:
		message, err := signMSK(ctx, c, address, a.login.AWS.Region, a.now())
		return mskSession{}, message, err
	}
	return a.kerberos.authenticate(ctx, address)
}

func (a *authenticator) credential(ctx context.Context) (credential, error) {
	if a.cache != nil {
		return a.cache.get(ctx)
	}
	var r secretReader
	password := r.read("kafka.sasl.password", a.login.Password)
	return credential{secret: password}, r.err
}

// prepare returns an error if no credentials are available.
func (a *authenticator) prepare(ctx context.Context) error {
	_, err := a.credential(ctx)
	return err
}

// invalidate discards cached credentials after a broker rejected them.
func (a *authenticator) invalidate() {
	if a.cache != nil {
		a.cache.invalidate()
	}
	if a.kerberos != nil {
		a.kerberos.stale.Store(true)
	}
}

func (a *authenticator) close() {
	if a.cache != nil {
		a.cache.close()
	}
	if a.kerberos != nil {
		go a.kerberos.close() // may have to wait for a slow KDC
	}
}

// principal returns the name that ACLs refer to.
func (a *authenticator) principal() string {
	switch a.login.Mechanism {
	case OAuthBearer:
		return cmp.Or(claimsOf(a.cache.last().token).Subject, a.login.OAuth.ClientID, "PRINCIPAL")
	case AWSMSKIAM:
		return cmp.Or(a.login.AWS.RoleARN, a.login.AWS.WebIdentityRoleARN, "PRINCIPAL")
	case GSSAPI:
		name, _, _ := strings.Cut(a.login.Kerberos.Principal, "@")
		name, _, _ = strings.Cut(name, "/")
		return name
	}
	return a.login.User
}

// identity names the credentials in an error.
func (a *authenticator) identity() string {
	switch {
	case a.login.OAuth.ClientID != "":
		return "client " + a.login.OAuth.ClientID
	case a.cache != nil:
		return "credentials from " + a.cache.source.name
	}
	return "user " + cmp.Or(a.login.User, a.login.Kerberos.Principal)
}

// secrets returns the values that no message may contain.
func (a *authenticator) secrets() []string {
	if a.cache == nil {
		return a.login.secrets()
	}
	c := a.cache.last()
	return append(a.login.secrets(), c.secret, c.token)
}
