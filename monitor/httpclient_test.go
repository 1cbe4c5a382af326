package monitor

import (
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

// inFolder changes to a new directory that has some files in its folder "client".
func inFolder(t *testing.T, files map[string]string) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("client", 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range files {
		if err := os.WriteFile("client/"+name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestHTTPClientFilesHaveALimit(t *testing.T) {
	large := strings.Repeat("#", 1<<20+1)
	const oauth = "oauth2: {client_id: a, token_url: 'http://127.0.0.1:1', "
	for _, settings := range []string{
		large,
		"basic_auth: {username: a, password_file: large}",
		"basic_auth: {username_file: large}",
		"authorization: {credentials_file: large}",
		"bearer_token_file: large",
		"tls_config: {ca_file: large}",
		"tls_config: {cert_file: large, key: a}",
		"tls_config: {cert: a, key_file: large}",
		"http_headers: {X-Token: {files: [large]}}",
		oauth + "client_secret_file: large}",
		oauth + "tls_config: {ca_file: large}}",
		oauth + "grant_type: 'urn:ietf:params:oauth:grant-type:jwt-bearer', client_certificate_key_file: client/large}",
	} {
		inFolder(t, map[string]string{"http.yml": settings, "large": large})
		if _, err := HTTPClient("client/http.yml"); !strings.Contains(fmt.Sprint(err), "is larger than the limit of 1 MiB") {
			t.Errorf("%.80s: got %v", settings, err)
		}
	}
}

func TestHTTPClientUsesTheFilesBesideItsOwn(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		fmt.Fprint(w, user, ":", password, ":", r.Header.Get("X-Token"))
	}))
	defer server.Close()
	inFolder(t, map[string]string{
		"http.yml": "basic_auth: {username_file: user, password_file: password}\ntls_config: {ca_file: ca}\nhttp_headers: {X-Token: {files: [token]}}",
		"user":     "alice\n", "password": "\uFEFFhunter2\r\n", "token": "abc\n",
		"ca": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})),
	})
	client, err := HTTPClient("client/http.yml")
	if err != nil {
		t.Fatal(err)
	}
	response, err := client.Get(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if got, _ := io.ReadAll(response.Body); string(got) != "alice:hunter2:abc" {
		t.Errorf("the server got %q", got)
	}
}

func TestHTTPClientNamesABadCA(t *testing.T) {
	for content, want := range map[string]string{"\n": "ca is an empty file", "hunter2": "ca has no certificate"} {
		inFolder(t, map[string]string{"http.yml": "tls_config: {ca_file: ca}", "ca": content})
		if _, err := HTTPClient("client/http.yml"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
