package sasl

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Token holds the claims that a broker uses from a valid token.
type Token struct {
	// Principal is the token's subject, without a principal type.
	Principal string
	// Expires is when the token and the sessions that use it expire.
	Expires time.Time
}

// TokenError describes why a token was rejected.
type TokenError struct {
	// Scope is the missing scope, or empty if the token failed for another
	// reason.
	Scope string
	// Reason is for the broker's log.
	Reason string
}

// Error implements error. Its text is meant for the broker, not the client.
func (e *TokenError) Error() string { return e.Reason }

// document returns the error document for the client.
func (e *TokenError) document() string {
	if e.Scope != "" {
		return fmt.Sprintf(`{"status":"insufficient_scope", "scope":"%s"}`, e.Scope)
	}
	return `{"status":"invalid_token"}`
}

func badToken(format string, args ...any) *TokenError {
	return &TokenError{Reason: fmt.Sprintf(format, args...)}
}

// TokenValidator decides which tokens are accepted.
type TokenValidator interface {
	// Validate validates a token at the given time.
	Validate(token string, now time.Time) (Token, *TokenError)
}

// Unsecured accepts unsigned tokens, like Kafka's default
// OAuthBearerUnsecuredValidatorCallbackHandler. It is for development only.
type Unsecured struct {
	// PrincipalClaim and ScopeClaim are the names of claims.
	PrincipalClaim, ScopeClaim string
	// RequiredScope lists the scopes that a token must have.
	RequiredScope []string
	// Skew is the allowed clock skew.
	Skew time.Duration
}

// NewUnsecured returns a validator configured by JAAS options.
func NewUnsecured(options map[string]string) (Unsecured, error) {
	u := Unsecured{PrincipalClaim: "sub", ScopeClaim: "scope"}
	if name := options["unsecuredValidatorPrincipalClaimName"]; name != "" {
		u.PrincipalClaim = name
	}
	if name := options["unsecuredValidatorScopeClaimName"]; name != "" {
		u.ScopeClaim = name
	}
	u.RequiredScope = strings.Fields(options["unsecuredValidatorRequiredScope"])
	if text := options["unsecuredValidatorAllowableClockSkewMs"]; text != "" {
		skew, err := time.ParseDuration(text + "ms")
		if err != nil || skew < 0 {
			return u, fmt.Errorf("unsecuredValidatorAllowableClockSkewMs: %q is not a number of milliseconds", text)
		}
		u.Skew = skew
	}
	return u, nil
}

// Validate implements TokenValidator.
func (u Unsecured) Validate(token string, now time.Time) (Token, *TokenError) {
	header, claims, _, bad := parseToken(token)
	switch {
	case bad != nil:
		return Token{}, bad
	case header.Algorithm != "none" || !strings.HasSuffix(token, "."):
		return Token{}, badToken("unsecured tokens have the algorithm none, and no signature")
	}
	accepted, bad := claims.judge(u.PrincipalClaim, "iat", u.Skew, now)
	if bad != nil {
		return Token{}, bad
	}
	scopes := claims.texts(u.ScopeClaim)
	for _, required := range u.RequiredScope {
		if !slices.Contains(scopes, required) {
			return Token{}, &TokenError{Scope: strings.Join(u.RequiredScope, " "), Reason: "scope " + required + " is missing"}
		}
	}
	return accepted, nil
}

// Signed accepts tokens signed with one of its keys, like
// OAuthBearerValidatorCallbackHandler (KIP-768).
type Signed struct {
	Keys *Keys
	// SubjectClaim is the name of the claim with the principal.
	SubjectClaim string
	// Audience lists the accepted audiences, of which a token needs one. Issuer
	// is the required issuer. An empty value accepts any.
	Audience []string
	Issuer   string
	Skew     time.Duration
}

// Validate implements TokenValidator.
func (s Signed) Validate(token string, now time.Time) (Token, *TokenError) {
	header, claims, signature, bad := parseToken(token)
	if bad != nil {
		return Token{}, bad
	}
	signed := token[:strings.LastIndexByte(token, '.')]
	if !s.Keys.verify(header, signed, signature) {
		return Token{}, badToken("the signature matches no known key")
	}
	if _, ok := claims["iat"].(float64); !ok {
		return Token{}, badToken("no claim iat")
	}
	if s.Issuer != "" && claims["iss"] != s.Issuer {
		return Token{}, badToken("issued by %v, not %s", claims["iss"], s.Issuer)
	}
	audience := claims.texts("aud")
	if one, ok := claims["aud"].(string); ok { // spaces separate scopes, but not audiences
		audience = []string{one}
	}
	if len(s.Audience) > 0 && !slices.ContainsFunc(s.Audience, func(a string) bool { return slices.Contains(audience, a) }) {
		return Token{}, badToken("for the audience %v, not %v", audience, s.Audience)
	}
	return claims.judge(s.SubjectClaim, "nbf", s.Skew, now)
}

type tokenHeader struct {
	Algorithm string `json:"alg"`
	KeyID     string `json:"kid"`
}

// claims are those of a token, as encoding/json gives them.
type claims map[string]any

// parseToken parses a JSON Web Token (RFC 7519).
func parseToken(token string) (header tokenHeader, c claims, signature []byte, bad *TokenError) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return header, nil, nil, badToken("the token has %d parts, not 3", len(parts))
	}
	var decoded [3][]byte
	for i, part := range parts {
		var err error
		if decoded[i], err = base64.RawURLEncoding.DecodeString(part); err != nil {
			return header, nil, nil, badToken("part %d is not base64url", i+1)
		}
	}
	if json.Unmarshal(decoded[0], &header) != nil || json.Unmarshal(decoded[1], &c) != nil {
		return header, nil, nil, badToken("header or claims are not valid JSON")
	}
	return header, c, decoded[2], nil
}

// judge validates the token's principal, its expiry and its start time.
// beginning names the claim that the validator uses for the start time.
func (c claims) judge(principal, beginning string, skew time.Duration, now time.Time) (Token, *TokenError) {
	name, ok := c[principal].(string)
	if !ok || strings.TrimSpace(name) == "" {
		return Token{}, badToken("no claim %s with a name", principal)
	}
	expires, ok := c["exp"].(float64)
	if !ok {
		return Token{}, badToken("no claim exp")
	}
	end := time.UnixMilli(int64(expires * 1000))
	if !now.Add(-skew).Before(end) {
		return Token{}, badToken("expired at %v", end)
	}
	switch begins, ok := c[beginning].(float64); {
	case !ok && c[beginning] != nil:
		return Token{}, badToken("claim %s is not a number", beginning)
	case time.UnixMilli(int64(begins * 1000)).After(now.Add(skew)):
		return Token{}, badToken("claim %s is in the future", beginning)
	}
	return Token{Principal: name, Expires: end}, nil
}

// texts returns the words of a claim that is a string or a list of strings.
func (c claims) texts(name string) []string {
	switch v := c[name].(type) {
	case string:
		return strings.Fields(v)
	case []any:
		var all []string
		for _, each := range v {
			if text, ok := each.(string); ok {
				all = append(all, text)
			}
		}
		return all
	}
	return nil
}
