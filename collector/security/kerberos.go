package security

import (
	"cmp"
	"context"
	"errors"
	"net"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	krbconfig "github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/kerberos"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// Kerberos configures GSSAPI with a keytab.
type Kerberos struct {
	// Principal is the client principal. Without @REALM it is in the default realm.
	Principal string
	// KeytabFile holds its keys. ConfigFile is the krb5.conf that names the KDCs.
	KeytabFile, ConfigFile string
	// ServiceName is the first component of the brokers' principals.
	ServiceName string
}

// A kerberosClient shares tickets between connections. It logs in again when its
// files change, and after any failure.
type kerberosClient struct {
	settings Kerberos
	timeout  time.Duration
	stale    atomic.Bool

	lock     chan struct{} // a mutex that can be awaited with a timeout
	client   *client.Client
	revision revision
}

func newKerberosClient(settings Kerberos, timeout time.Duration) (*kerberosClient, error) {
	k := &kerberosClient{settings: settings, timeout: timeout, lock: make(chan struct{}, 1)}
	return k, k.reload()
}

// authenticate obtains a ticket for the broker. gokrb5 takes no context, so the
// exchange runs in a goroutine that may outlast the call.
func (k *kerberosClient) authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, k.timeout)
	defer cancel()
	type result struct {
		session sasl.Session
		message []byte
		err     error
	}
	done := make(chan result, 1)
	select {
	case k.lock <- struct{}{}:
		go func() {
			defer func() { <-k.lock }()
			session, message, err := k.exchange(ctx, address)
			done <- result{session, message, err}
		}()
	case <-ctx.Done():
	}
	select {
	case r := <-done:
		return r.session, r.message, r.err
	case <-ctx.Done():
		return nil, nil, transient(authError(ctx.Err(), "the Kerberos KDC did not respond in time; check the kdc entries in %s", k.settings.ConfigFile))
	}
}

func (k *kerberosClient) exchange(ctx context.Context, address string) (sasl.Session, []byte, error) {
	if err := k.reload(); err != nil {
		return nil, nil, err
	}
	host := serviceHost(ctx, address)
	session, message, err := kerberos.Auth{Client: k.client, Service: k.settings.ServiceName}.AsMechanism().Authenticate(ctx, net.JoinHostPort(host, "0"))
	if err != nil {
		k.stale.Store(true)
		return nil, nil, authError(err, "Kerberos principal %s got no ticket for %s/%s (%v); check the keytab, the service name and %s", k.settings.Principal, k.settings.ServiceName, host, err, k.settings.ConfigFile)
	}
	return session, message, nil
}

// serviceHost returns the host in a broker's principal. Like Kafka's Java client,
// it replaces an IP address with its name if it has one.
func serviceHost(ctx context.Context, address string) string {
	host, _, _ := net.SplitHostPort(address)
	if net.ParseIP(host) != nil {
		if names, _ := net.DefaultResolver.LookupAddr(ctx, host); len(names) > 0 {
			host = names[0]
		}
	}
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

func (k *kerberosClient) reload() error {
	current := revisionOf(nil, k.settings.KeytabFile, k.settings.ConfigFile)
	if !k.stale.Swap(false) && current == k.revision {
		return nil
	}
	fresh, err := k.settings.newClient()
	if err != nil {
		return err
	}
	if k.client != nil {
		k.client.Destroy()
	}
	k.client, k.revision = fresh, current
	return nil
}

func (k *kerberosClient) close() {
	k.lock <- struct{}{}
	k.client.Destroy()
	<-k.lock
}

// canonicalization matches a setting that gokrb5 does not apply here, and whose
// Red Hat default ("fallback") it cannot parse.
var canonicalization = regexp.MustCompile(`(?m)^\s*dns_canonicalize_hostname\b.*$`)

var kdcLookup = regexp.MustCompile(`(?m)^\s*dns_lookup_kdc\s*=`)

// maxKrb5Lines keeps the parse within half a second, because gokrb5 compiles several expressions for each line.
// It has room for more than 1,000 realms.
const maxKrb5Lines = 10_000

var errKrb5Lines = errors.New("has more than 10,000 lines; remove the realms and comments that the exporter does not need")

// parseKrb5 reads krb5.conf as Java does, which looks KDCs up in DNS by default.
func parseKrb5(text string) (*krbconfig.Config, error) {
	if strings.Count(text, "\n") > maxKrb5Lines {
		return nil, errKrb5Lines
	}
	config, err := krbconfig.NewFromString(withoutSubsections(canonicalization.ReplaceAllString(text, "")))
	if _, skipped := errors.AsType[krbconfig.UnsupportedDirective](err); err != nil && !skipped {
		return nil, err
	}
	if !kdcLookup.MatchString(text) {
		config.LibDefaults.DNSLookupKDC = true
	}
	return config, nil
}

var (
	blockStart = regexp.MustCompile(`^\s*[^#;\s][^=]*=\s*\{\s*(?:[#;].*)?$`)
	blockEnd   = regexp.MustCompile(`^\s*\}`)
)

// withoutSubsections removes the blocks within a realm, such as auth_to_local_names. No
// client needs them, and gokrb5 cannot parse them.
func withoutSubsections(text string) string {
	var kept strings.Builder
	depth := 0
	for line := range strings.Lines(text) {
		if blockStart.MatchString(line) {
			depth++
		}
		if depth < 2 {
			kept.WriteString(line)
		}
		if blockEnd.MatchString(line) {
			depth--
		}
	}
	return kept.String()
}

func (s Kerberos) newClient() (*client.Client, error) {
	table := keytab.New()
	if err := parseKerberosFile("keytab", s.KeytabFile, table.Unmarshal); err != nil {
		return nil, err
	}
	var config *krbconfig.Config
	err := parseKerberosFile("krb5.conf", s.ConfigFile, func(content []byte) (err error) {
		config, err = parseKrb5(input.Text(content))
		return err
	})
	if err != nil {
		return nil, err
	}
	name, realm, _ := strings.Cut(s.Principal, "@")
	realm = cmp.Or(realm, config.LibDefaults.DefaultRealm)
	for _, entry := range table.Entries {
		if entry.Principal.String() == name+"@"+realm {
			// Active Directory rejects FAST negotiation, and Java does not use it.
			return client.NewWithKeytab(name, realm, table, config, client.DisablePAFXFAST(true)), nil
		}
	}
	return nil, authError(nil, "the keytab %s has no key for %s@%s; list its principals with klist -k", s.KeytabFile, name, realm)
}

// parseKerberosFile shields callers from gokrb5's parsers, which quote key bytes
// in errors and panic on some malformed files.
func parseKerberosFile(format, name string, parse func([]byte) error) (err error) {
	content, err := input.Read(name)
	if err != nil {
		return authError(err, "the %s %s cannot be read (%v)", format, name, err)
	}
	defer func() {
		switch panicked := recover() != nil; {
		case errors.Is(err, errKrb5Lines):
			err = authError(nil, "the %s %s %v", format, name, err)
		case panicked, err != nil:
			err = authError(nil, "%s is not a valid %s; test it with kinit", name, format)
		}
	}()
	return parse(content)
}
