package secured

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/certificates"
)

const (
	cloudRegion = "eu-west-1"
	lifetime    = 10 * time.Minute
	// Dates in AWS signatures.
	amzDate = "20060102T150405Z"
)

// A provider mocks the identity services of AWS, Azure and Google, on a clock
// that the test moves. It also verifies the credentials for the gateway.
type provider struct {
	url, dir string

	mu       sync.Mutex
	skipped  time.Duration
	down     bool
	identity string           // the workload's current identity token
	grants   map[string]grant // by access key ID and by token
	secrets  []string         // all that ever existed
	accepted grant            // by the last authentication
}

type grant struct {
	keyID, secret, token, issuer string
	expires                      time.Time
}

func startProvider(t *testing.T) *provider {
	p := &provider{dir: t.TempDir()}
	server := httptest.NewServer(p)
	t.Cleanup(server.Close)
	p.url = server.URL
	p.rotate(t)
	return p
}

func (p *provider) locked(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

func (p *provider) now() time.Time { return time.Now().Add(p.skipped) }

func (p *provider) issue(issuer string, life time.Duration) grant {
	g := grant{keyID: rand.Text(), secret: "s+/" + rand.Text(), issuer: issuer, expires: p.now().Add(life)}
	g.token = "e30." + base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"exp":%d}`, g.expires.Unix())) + "." + rand.Text()
	p.grants[g.keyID], p.grants[g.token] = g, g
	p.secrets = append(p.secrets, g.secret, g.token)
	return g
}

// rotate revokes all credentials and replaces the workload's files.
func (p *provider) rotate(t *testing.T) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.grants, p.identity = map[string]grant{}, rand.Text()
	p.secrets = append(p.secrets, p.identity)
	user := p.issue("file", 24*time.Hour)
	for name, content := range map[string]string{
		"identity": p.identity, "token": "\uFEFF" + p.issue("file", lifetime).token + "\r\n",
		"id": user.keyID, "secret": user.secret, "session": user.token,
		"credentials": fmt.Sprintf("[default]\naws_access_key_id=%s\naws_secret_access_key=%s\naws_session_token=%s\n", user.keyID, user.secret, user.token),
		"config":      "[profile chained]\nsource_profile=default\nrole_arn=assumed\nexternal_id=external\n",
	} {
		certificates.WriteFile(t, p.dir, name, []byte(content))
	}
}

func (p *provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	form, _ := url.ParseQuery(string(body))
	const roles, account = "/latest/meta-data/iam/security-credentials/", "/computeMetadata/v1/instance/service-accounts/default/"
	path, session := r.URL.Path, form.Get("RoleSessionName") == "lso-exporter"
	imds, google := r.Header.Get("X-Aws-Ec2-Metadata-Token") == p.identity, r.Header.Get("Metadata-Flavor") == "Google"
	switch action := form.Get("Action"); {
	case p.down:
		http.Error(w, fmt.Sprint(p.secrets), http.StatusServiceUnavailable)
	case session && action == "AssumeRoleWithWebIdentity" && form.Get("WebIdentityToken") == p.identity,
		session && action == "AssumeRole" && form.Get("ExternalId") == "external" && p.signedForSTS(r, body):
		g := p.issue(form.Get("RoleArn"), lifetime)
		fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>%s</SecretAccessKey><SessionToken>%s</SessionToken><Expiration>%s</Expiration></Credentials></%[1]sResult></%[1]sResponse>",
			action, g.keyID, g.secret, g.token, g.expires.UTC().Format(time.RFC3339))
	case path == "/latest/api/token" && r.Method == http.MethodPut:
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "300")
		fmt.Fprint(w, p.identity)
	case path == roles && imds:
		fmt.Fprint(w, "node")
	case path == roles+"node" && imds, path == "/pod" && r.Header.Get("Authorization") == p.identity:
		g := p.issue(filepath.Base(path), lifetime)
		fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":%q,"Token":%q,"Expiration":%q}`, g.keyID, g.secret, g.token, g.expires.Format(time.RFC3339))
	case path == "/tenant/oauth2/v2.0/token" && string(body) == p.azureRequest():
		fmt.Fprintf(w, `{"access_token":%q,"expires_in":599}`, p.issue("azure", lifetime).token)
	case path == account+"email" && google:
		fmt.Fprint(w, "lso@project.example")
	case path == account+"token" && google:
		fmt.Fprintf(w, `{"access_token":%q,"expires_in":599.5}`, p.issue("google", lifetime).token)
	default:
		http.Error(w, string(body), http.StatusForbidden)
	}
}

func (p *provider) azureRequest() string {
	return url.Values{
		"grant_type": {"client_credentials"}, "client_id": {"client"}, "scope": {"https://127.0.0.1/.default"},
		"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}, "client_assertion": {p.identity},
	}.Encode()
}

// signatureV4 follows AWS's specification and shares no code with the SDK.
func signatureV4(secret, service, date, canonicalRequest string) string {
	day, _, _ := strings.Cut(date, "T")
	scope := []string{day, cloudRegion, service, "aws4_request"}
	key := []byte("AWS4" + secret)
	for _, part := range append(scope, fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", date, strings.Join(scope, "/"), sha256.Sum256([]byte(canonicalRequest)))) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	return hex.EncodeToString(key)
}

var authorization = regexp.MustCompile(`Credential=(\w+)/.*SignedHeaders=(\S+), Signature=(\w+)`)

func (p *provider) signedForSTS(r *http.Request, body []byte) bool {
	match := authorization.FindStringSubmatch(r.Header.Get("Authorization"))
	if match == nil {
		return false
	}
	r.Header.Set("Host", r.Host)
	headers := ""
	for name := range strings.SplitSeq(match[2], ";") {
		headers += name + ":" + r.Header.Get(name) + "\n"
	}
	g := p.grants[match[1]]
	return p.now().Before(g.expires) && match[3] == signatureV4(g.secret, "sts", r.Header.Get("X-Amz-Date"), fmt.Sprintf("POST\n/\n\n%s\n%s\n%x", headers, match[2], sha256.Sum256(body)))
}

// verify checks the client message of AWS_MSK_IAM or OAUTHBEARER.
func (p *provider) verify(message []byte) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	g, valid := p.verifyIAM(message)
	if _, token, bearer := strings.Cut(string(message), "auth=Bearer "); bearer {
		g, valid = p.verifyBearer(strings.TrimRight(token, "\x01"))
	}
	if !valid || !p.now().Before(g.expires) {
		return errors.New("access denied")
	}
	p.accepted = g
	return nil
}

func (p *provider) verifyIAM(message []byte) (grant, bool) {
	var m map[string]string
	if json.Unmarshal(message, &m) != nil {
		return grant{}, false
	}
	keyID, _, _ := strings.Cut(m["x-amz-credential"], "/")
	g := p.grants[keyID]
	query := url.Values{"Action": {"kafka-cluster:Connect"}, "X-Amz-Security-Token": {g.token}}
	for _, name := range []string{"X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-Date", "X-Amz-Expires", "X-Amz-SignedHeaders"} {
		query.Set(name, m[strings.ToLower(name)])
	}
	signed, _ := time.Parse(amzDate, m["x-amz-date"])
	canonical := fmt.Sprintf("GET\n/\n%s\nhost:127.0.0.1\n\nhost\n%x", query.Encode(), sha256.Sum256(nil))
	return g, m["version"] == "2020_10_22" && p.now().Sub(signed) < 5*time.Minute && m["x-amz-signature"] == signatureV4(g.secret, "kafka-cluster", m["x-amz-date"], canonical)
}

func (p *provider) verifyBearer(token string) (grant, bool) {
	if g, known := p.grants[token]; known {
		return g, g.issuer != "google"
	}
	var fields struct {
		Alg, Iss, Sub string
		Exp           int64
	}
	var decoded []byte
	for part := range strings.SplitSeq(token, ".") {
		decoded, _ = base64.RawURLEncoding.DecodeString(part)
		_ = json.Unmarshal(decoded, &fields) // the last part is the access token
	}
	return p.grants[string(decoded)], fields.Alg == "GOOG_OAUTH2_TOKEN" && fields.Iss == "Google" && fields.Sub == "lso@project.example" && fields.Exp > p.now().Unix()
}
