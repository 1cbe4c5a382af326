package security

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	franzaws "github.com/twmb/franz-go/pkg/sasl/aws"

	"github.com/lso-exporter/lso-exporter/test/certificates"
)

func TestTokenRequestForms(t *testing.T) {
	// The token echoes the request.
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id, secret, _ := r.BasicAuth()
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, `{"access_token": "%s:%s %s"}`, id, secret, body)
	}))
	defer server.Close()
	for method, want := range map[ClientAuth]string{
		"":                 "id:%2B%2F%3D audience=k&grant_type=client_credentials",
		ClientAuthBasicRaw: "id:+/= audience=k&grant_type=client_credentials",
		ClientAuthBody:     ": audience=k&client_id=id&client_secret=%2B%2F%3D&grant_type=client_credentials",
	} {
		o := OAuth{TokenURL: server.URL, ClientID: "id", ClientSecret: &text{content: "+/="}, ClientAuth: method, Parameters: map[string]string{"audience": "k"}}
		if got, err := o.fromEndpoint(t.Context(), time.Now()); err != nil || got.token != want {
			t.Errorf("%q: got %s, %v", method, got.token, err)
		}
	}
}

func TestExpiresIn(t *testing.T) {
	now := time.Now()
	for value, want := range map[string]float64{"3599.5": 3599.5, `"300"`: 300, "1e2": 100, "null": 60, "1e30": math.MaxInt32} {
		c, err := parseTokenResponse([]byte(`{"access_token": "t", "expires_in": `+value+`}`), "", now)
		if got := c.expires.Sub(now).Seconds(); err != nil || got != want {
			t.Errorf("%s: %v seconds, %v", value, got, err)
		}
	}
}

func TestValidTokenIsUsedWhileRenewalHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		c := newCache(source{"the source", func(ctx context.Context, now time.Time) (credential, error) {
			if now.After(start) {
				<-ctx.Done()
			}
			return credential{token: "first", expires: now.Add(100 * time.Second)}, ctx.Err()
		}}, Settings{Now: time.Now, ConnectTimeout: time.Hour})
		defer c.settle()
		defer c.close()
		for _, age := range []time.Duration{0, 90 * time.Second} {
			time.Sleep(age)
			if got, err := c.get(t.Context()); err != nil || got.token != "first" || time.Since(start) != age {
				t.Errorf("at %v: %+v, %v after %v", age, got, err, time.Since(start))
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		time.Sleep(10 * time.Second)
		if _, err := c.get(ctx); fmt.Sprint(err) != "the source did not respond in time" {
			t.Errorf("after expiry: %v", err)
		}
	})
}

func TestMSKMessageEqualsFranzGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const address = "b-1.c.kafka.eu-west-1.amazonaws.com:9098" // only signed, not dialed
		for _, token := range []string{"", "a+b/c= d"} {
			_, want, _ := franzaws.Auth{AccessKey: "id", SecretKey: "secret", SessionToken: token, UserAgent: "lso-exporter"}.AsManagedStreamingIAMMechanism().Authenticate(t.Context(), address)
			got, err := signMSK(t.Context(), credential{keyID: "id", secret: "secret", token: token}, address, "eu-west-1", time.Now())
			if err != nil || !bytes.Equal(got, want) {
				t.Errorf("got  %s, %v\nwant %s", got, err, want)
			}
		}
	})
}

func TestMSKRateLimitStartsNoBackoff(t *testing.T) {
	for message, backoff := range map[string]bool{"[id]: Too many connects": false, "[id]: Access denied": true} {
		c := newConnector(t, Settings{Login: &Login{Mechanism: AWSMSKIAM, AWS: AWS{Source: AWSStatic}}})
		hook{c}.OnBrokerConnect(kgo.BrokerMetadata{Host: "a", Port: 1}, 0, nil, fmt.Errorf("%w: %s", kerr.SaslAuthenticationFailed, message))
		if err := c.gate.check("a:1", c.revision); (err != nil) != backoff {
			t.Errorf("%s: %v", message, err)
		}
	}
}

func TestKerberosFiles(t *testing.T) {
	table := keytab.New()
	err := table.AddEntry("lso/host", "TEST", "password", time.Now(), 1, etypeID.AES128_CTS_HMAC_SHA1_96)
	valid, marshalErr := table.Marshal()
	if err != nil || marshalErr != nil {
		t.Fatal(err, marshalErr)
	}
	t.Chdir(t.TempDir())
	config := certificates.WriteFile(t, ".", "krb5.conf", []byte("includedir /none\n[libdefaults]\n default_realm = TEST\n dns_canonicalize_hostname = fallback\n"))
	for _, test := range []struct {
		principal string
		keytab    []byte
		want      string
	}{
		{"lso/host", valid, "<nil>"},
		{"lso/host@OTHER", valid, "the keytab k has no key for lso/host@OTHER; list its principals with klist -k"},
		{"lso/host", valid[:len(valid)-6], "k is not a valid keytab; test it with kinit"},
	} {
		_, err := Kerberos{Principal: test.principal, KeytabFile: certificates.WriteFile(t, ".", "k", test.keytab), ConfigFile: config}.newClient()
		if fmt.Sprint(err) != test.want {
			t.Errorf("got %v, want %s", err, test.want)
		}
	}
}
