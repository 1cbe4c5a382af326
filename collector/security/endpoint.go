package security

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/internal/input"
)

// An endpoint is an HTTP service that issues credentials.
type endpoint struct {
	name      string // for errors
	roots     *x509.CertPool
	caSetting string
	// direct bypasses HTTP proxies, which cannot reach a node's metadata service.
	direct bool
}

// send sends a request and limits the size of the response. It follows no
// redirect, because requests carry secrets.
func (e endpoint) send(request *http.Request) (*http.Response, error) {
	transport := &http.Transport{DialContext: socket.Dial, TLSClientConfig: &tls.Config{RootCAs: e.roots}, DisableKeepAlives: true}
	if !e.direct {
		transport.Proxy = http.ProxyFromEnvironment
	}
	response, err := transport.RoundTrip(request)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, input.MaxSize)
		return response, nil
	}
	if explained, ok := errors.AsType[*Error](handshakeError(err, request.URL.Host, cmp.Or(e.caSetting, "the system trust store"), false)); ok {
		return nil, explained
	}
	if request.Context().Err() != nil {
		return nil, authError(err, "%s did not respond in time", e.name)
	}
	if network, ok := errors.AsType[*net.OpError](err); ok {
		return nil, authError(err, "%s cannot be reached (%v)", e.name, network)
	}
	return nil, authError(nil, "%s returned no valid HTTP response", e.name) // err may quote the response
}

// oauthErrorCode matches the codes of RFC 6749, section 5.2. Nothing else of a
// response is shown, because it may echo the request.
var oauthErrorCode = regexp.MustCompile(`^(?:invalid|unauthorized|unsupported|access|server|temporarily)_[a-z_]{1,20}$`)

// call returns the body of a successful response.
func (e endpoint) call(ctx context.Context, method, target string, header http.Header, body string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, target, strings.NewReader(body))
	if err != nil {
		return nil, authError(nil, "%s has an invalid URL", e.name)
	}
	request.Header = header
	response, err := e.send(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, authError(nil, "%s returned an incomplete or oversized response", e.name)
	}
	if response.StatusCode/100 == 2 {
		return content, nil
	}
	var failure struct{ Error string }
	if json.Unmarshal(content, &failure) != nil || !oauthErrorCode.MatchString(failure.Error) {
		failure.Error = ""
	}
	return nil, e.statusError(response.StatusCode, failure.Error)
}

// statusError distinguishes an outage from a rejection. code may be empty.
func (e endpoint) statusError(status int, code string) *Error {
	reason := strings.TrimSuffix(fmt.Sprintf("%d %s, %s", status, http.StatusText(status), code), ", ")
	if status >= http.StatusInternalServerError || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout {
		return authError(nil, "%s is unavailable (%s)", e.name, reason)
	}
	return authError(nil, "%s rejected the request (%s); check the credentials and the URL", e.name, reason)
}

// displayURL removes the parts of a URL that may hold a secret.
func displayURL(raw string) string {
	u, err := url.Parse(raw)
	if err != nil {
		return ""
	}
	return u.Scheme + "://" + u.Host + u.Path
}

// remotePlaintext reports whether a URL uses HTTP to another host.
func remotePlaintext(raw string) bool {
	u, err := url.Parse(raw)
	return err == nil && u.Scheme == "http" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback()
}

// readToken returns the token in a file, without surrounding whitespace.
func readToken(name string) (string, error) {
	content, err := input.Read(name)
	if err != nil {
		return "", authError(err, "the token file %s cannot be read (%v)", name, err)
	}
	token := strings.TrimPrefix(strings.TrimSpace(input.Decode(content)), "Bearer ")
	if token == "" || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", authError(nil, "the token file %s must contain exactly one token", name)
	}
	return token, nil
}
