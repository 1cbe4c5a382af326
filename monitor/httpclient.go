package monitor

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"

	promconfig "github.com/prometheus/common/config"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// HTTPClient returns the client that a Prometheus HTTP client file describes, or the default
// one without a file.
func HTTPClient(file string) (*http.Client, error) {
	if file == "" {
		return http.DefaultClient, nil
	}
	content, err := input.Read(file)
	if err != nil {
		return nil, fmt.Errorf("%s %w", file, input.Explained(err))
	}
	settings, err := promconfig.LoadHTTPConfig(string(content))
	if err != nil {
		// The parser's error can quote a password.
		return nil, fmt.Errorf("%s is no valid HTTP client file; it takes the keys of a scrape_config, such as basic_auth and tls_config", file)
	}
	settings.SetDirectory(filepath.Dir(file))
	if err := inlineFiles(settings); err != nil {
		return nil, err
	}
	return promconfig.NewClientFromConfig(*settings, "exporter")
}

// inlineFiles replaces the files that an HTTP client file names with their content, because
// Prometheus' library would read them without a limit.
func inlineFiles(settings *promconfig.HTTPClientConfig) error {
	var r inliner
	r.tls(&settings.TLSConfig)
	if basic := settings.BasicAuth; basic != nil {
		r.text(&basic.UsernameFile, &basic.Username)
		r.secret(&basic.PasswordFile, &basic.Password)
	}
	if header := settings.Authorization; header != nil { // the library has moved bearer_token_file here
		r.secret(&header.CredentialsFile, &header.Credentials)
	}
	if oauth := settings.OAuth2; oauth != nil {
		r.tls(&oauth.TLSConfig)
		r.secret(&oauth.ClientSecretFile, &oauth.ClientSecret)
		r.secret(&oauth.ClientCertificateKeyFile, &oauth.ClientCertificateKey)
	}
	if headers := settings.HTTPHeaders; headers != nil {
		for name, header := range headers.Headers {
			for _, file := range header.Files {
				header.Secrets = append(header.Secrets, promconfig.Secret(r.read(file)))
			}
			header.Files = nil
			headers.Headers[name] = header
		}
	}
	return r.err
}

// An inliner moves the content of files into settings. It keeps the last error.
type inliner struct{ err error }

func (r *inliner) tls(c *promconfig.TLSConfig) {
	caFile := c.CAFile
	r.text(&c.CAFile, &c.CA)
	if caFile != "" && r.err == nil && !x509.NewCertPool().AppendCertsFromPEM([]byte(c.CA)) {
		r.err = fmt.Errorf("%s has no certificate; store the CA's certificate in it as PEM", caFile)
	}
	r.text(&c.CertFile, &c.Cert)
	r.secret(&c.KeyFile, &c.Key)
}

func (r *inliner) secret(file *string, value *promconfig.Secret) { r.text(file, (*string)(value)) }

func (r *inliner) text(file, value *string) {
	if *file != "" {
		*value, *file = r.read(*file), ""
	}
}

func (r *inliner) read(file string) string {
	content, err := input.Read(file)
	text := strings.TrimSpace(input.Text(content))
	if err != nil {
		r.err = fmt.Errorf("%s %w", file, input.Explained(err))
	} else if text == "" { // an empty CA would mean the system's
		r.err = fmt.Errorf("%s is an empty file; store the value in it", file)
	}
	return text
}
