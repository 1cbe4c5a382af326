package monitor

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	promconfig "github.com/prometheus/common/config"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/monitor/setup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/proof"
)

// Limits of a request to a running exporter.
const (
	remoteTimeout = 30 * time.Second
	largestReport = 256 << 20
)

// ParseExporter returns the base URL of a running exporter, given as HOST:PORT or as a URL.
// The error does not repeat the text, which may hold a password.
func ParseExporter(text string) (*url.URL, error) {
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	switch u, err := url.Parse(text); {
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.RawQuery != "":
		return nil, errors.New("must be the exporter's HOST:PORT or URL, such as localhost:10308")
	case u.User != nil:
		return nil, errors.New("must not contain credentials; put them into the file of --exporter.http-config")
	default:
		return u, nil
	}
}

// HTTPClient returns the client that a Prometheus HTTP client file describes, or the default
// one without a file.
func HTTPClient(file string) (*http.Client, error) {
	if file == "" {
		return http.DefaultClient, nil
	}
	settings, _, err := promconfig.LoadHTTPConfigFile(file)
	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return nil, err
	} else if err != nil {
		// The parser's error can quote a password.
		return nil, fmt.Errorf("%s is no valid HTTP client file; it takes the keys of a scrape_config, such as basic_auth and tls_config", file)
	}
	settings.SetDirectory(filepath.Dir(file))
	return promconfig.NewClientFromConfig(*settings, "exporter")
}

// AskExporter returns a running exporter's report on a selection. Unless cluster is empty,
// the exporter must monitor a cluster of that name. warn receives the name if the exporter
// chooses among several.
func AskExporter(ctx context.Context, client *http.Client, base *url.URL, cluster string, s diagnose.Selection, warn func(string)) (*diagnose.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, remoteTimeout)
	defer cancel()
	query := url.Values{"group": s.Groups, "topic": s.Topics, "transaction": s.TransactionalIDs, "application": s.Applications, "cluster": {cluster}}.Encode()
	body, err := getReport(ctx, client, base, cluster, "/api/report?"+query, warn)
	var report diagnose.Report
	switch {
	case err != nil:
		return nil, err
	case json.Unmarshal(body, &report) != nil || report.Format != diagnose.Format:
		return nil, fmt.Errorf("the response of %s is no report of lso-exporter; check the address", base)
	case report.Conditions == nil:
		return nil, fmt.Errorf("the exporter at %s is too old to report on a selection; upgrade it, or use --bootstrap-server", base)
	}
	return &report, nil
}

// AskForSetup returns which incidents page with a running exporter. cluster is as for AskExporter.
func AskForSetup(ctx context.Context, client *http.Client, base *url.URL, cluster string) (*setup.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, remoteTimeout)
	defer cancel()
	body, err := getReport(ctx, client, base, cluster, "/api/setup?cluster="+url.QueryEscape(cluster), func(string) {})
	var report setup.Report
	switch {
	case errors.Is(err, errNoRoute):
		return nil, fmt.Errorf("the exporter at %s cannot check its setup; upgrade it to 0.12.0, or run the command with its settings instead of --exporter", base)
	case err != nil:
		return nil, err
	case json.Unmarshal(body, &report) != nil || report.Format != diagnose.Format || len(report.Incidents) == 0:
		return nil, fmt.Errorf("the response of %s is no report of lso-exporter; check the address", base)
	}
	return &report, nil
}

// errNoRoute is the response of an exporter that is older than a route.
var errNoRoute = errors.New("it does not know the route")

// getReport returns the body of a route of one cluster, whether or not the exporter monitors several.
func getReport(ctx context.Context, client *http.Client, base *url.URL, cluster, route string, warn func(string)) ([]byte, error) {
	root := strings.TrimSuffix(base.String(), "/")
	status, body, final, err := get(ctx, client, root+route)
	if chosen := clusterRoute.FindStringSubmatch(strings.TrimPrefix(final, base.Path)); chosen != nil {
		warn(fmt.Sprintf("the exporter monitors several clusters; this report is on %q, the only one in which the selection is held back", chosen[1]))
	}
	if err == nil && status == http.StatusNotFound && strings.Contains(string(body), "several clusters") {
		if cluster == "" {
			return nil, fmt.Errorf("the exporter at %s monitors several clusters; select one with --cluster", base)
		}
		status, body, _, err = get(ctx, client, root+"/clusters/"+url.PathEscape(cluster)+route)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("request the report of the exporter at %s: %w", base, err)
	case status == http.StatusUnauthorized:
		return nil, fmt.Errorf("the exporter at %s requires authentication; pass --exporter.http-config", base)
	case status == http.StatusNotFound && json.Valid(body):
		return nil, fmt.Errorf("the exporter at %s has no report: %w", base, errNoRoute)
	case status != http.StatusOK:
		return nil, fmt.Errorf("the exporter at %s has no report: status %d, %.200q", base, status, strings.TrimSpace(string(body)))
	}
	return body, nil
}

// MonitoredCluster returns wanted if a running exporter monitors a cluster of that name. Otherwise it
// returns the exporter's description of its cluster. known is false if the exporter does not say.
func MonitoredCluster(ctx context.Context, base *url.URL, wanted string) (name string, known bool) {
	ctx, cancel := context.WithTimeout(ctx, remoteTimeout)
	defer cancel()
	status, body, _, err := get(ctx, http.DefaultClient, base.String()+"/api/report?cluster="+url.QueryEscape(wanted))
	if err == nil && (status == http.StatusOK || status == http.StatusServiceUnavailable) { // the name is checked before readiness
		return wanted, true
	}
	_, name, known = strings.Cut(strings.TrimSpace(string(body)), ": this exporter monitors ")
	return name, known
}

// FetchProofs adds a running exporter's proofs to a set. cluster selects one of several that
// the exporter monitors.
func FetchProofs(ctx context.Context, client *http.Client, base *url.URL, cluster string, kept *proof.Set) error {
	ctx, cancel := context.WithTimeout(ctx, remoteTimeout)
	defer cancel()
	const route = "/api/v1/proofs"
	root := strings.TrimSuffix(strings.TrimSuffix(base.String(), "/"), route)
	status, body, _, err := get(ctx, client, root+route)
	if err == nil && status == http.StatusNotFound && strings.Contains(string(body), "several clusters") {
		if cluster == "" {
			return fmt.Errorf("the exporter at %s monitors several clusters; select one with --cluster", base)
		}
		root += "/clusters/" + url.PathEscape(cluster)
		status, body, _, err = get(ctx, client, root+route)
	}
	switch {
	case err != nil:
		return fmt.Errorf("request the proof of the exporter at %s: %w", base, err)
	case status == http.StatusUnauthorized:
		return fmt.Errorf("the exporter at %s requires authentication; pass --exporter.http-config", base)
	case status == http.StatusNotFound: // the logs may still decide
		kept.Reject(base.String(), errors.New("it serves no proof: check the address and --cluster, or upgrade that exporter"))
	case status != http.StatusOK:
		return fmt.Errorf("the exporter at %s has no proof: status %d, %.200q", base, status, strings.TrimSpace(string(body)))
	default:
		kept.Read(base.String(), bytes.NewReader(body))
		kept.AddSettled(fetchSettled(ctx, client, root)...)
	}
	return nil
}

// fetchSettled returns the hangs whose right result an exporter has verified. It returns none after an
// error, which leaves deleted records in doubt.
func fetchSettled(ctx context.Context, client *http.Client, root string) (hangs []proof.Settled) {
	var incidents struct {
		Items []struct{ Settled []proof.Settled }
	}
	status, body, _, err := get(ctx, client, root+"/api/v1/incidents?limit=1000")
	if err != nil || status != http.StatusOK || json.Unmarshal(body, &incidents) != nil {
		return nil
	}
	for _, i := range incidents.Items {
		hangs = append(hangs, i.Settled...)
	}
	return hangs
}

// clusterRoute matches the report of one of several clusters, below the exporter's URL.
var clusterRoute = regexp.MustCompile(`^/?clusters/(.+)/api/report$`)

// get also returns the path that responded, which differs after a redirect.
func get(ctx context.Context, client *http.Client, address string) (status int, body []byte, path string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return 0, nil, "", err
	}
	response, err := client.Do(request)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return 0, nil, "", failed.Err // without the long URL
	} else if err != nil {
		return 0, nil, "", err
	}
	defer response.Body.Close()
	body, err = io.ReadAll(io.LimitReader(response.Body, largestReport))
	return response.StatusCode, body, response.Request.URL.Path, err
}
