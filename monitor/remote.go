package monitor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/diagnose/setup"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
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

// AskExporter returns a running exporter's report on a selection. Unless cluster is empty,
// the exporter must monitor a cluster of that name. warn receives the name if the exporter
// chooses among several.
func AskExporter(ctx context.Context, client *http.Client, base *url.URL, cluster string, s diagnose.Selection, warn func(string)) (*diagnose.Report, error) {
	query := url.Values{"group": s.Groups, "topic": s.Topics, "transaction": s.TransactionalIDs, "application": s.Applications, "cluster": {cluster}}.Encode()
	var report diagnose.Report
	switch err := getReport(ctx, client, base, cluster, "/api/report?"+query, intoJSON(&report, largestResponse), warn); {
	case err != nil:
		return nil, err
	case report.Format != diagnose.Format || !wellFormed(&report):
		return nil, noReport(base)
	}
	return &report, nil
}

// AskForSetup returns which incidents page with a running exporter. cluster is as for AskExporter.
func AskForSetup(ctx context.Context, client *http.Client, base *url.URL, cluster string) (*setup.Report, error) {
	var report setup.Report
	switch err := getReport(ctx, client, base, cluster, "/api/setup?cluster="+url.QueryEscape(cluster), intoJSON(&report, largestResponse), func(string) {}); {
	case err != nil:
		return nil, err
	case report.Format != diagnose.Format || len(report.Incidents) == 0:
		return nil, noReport(base)
	}
	return &report, nil
}

// wellFormed reports whether a report has the parts that its text relies on. Every report lists its
// conditions, even if there are none, so other JSON cannot pass for a healthy one.
func wellFormed(report *diagnose.Report) bool {
	return report.Conditions != nil &&
		filled(report.Conditions) && filled(report.Alerts) && filled(report.Groups) && filled(report.Forecasts) &&
		filled(report.Downstream) && filled(report.Untraced) && filled(report.Missing) && filled(report.NotRead) &&
		!slices.ContainsFunc(report.Transactions, func(t diagnose.Transaction) bool { return len(t.Partitions) == 0 })
}

// filled reports whether no entry of a list was null or empty.
func filled[T any](list []T) bool {
	return !slices.ContainsFunc(list, func(entry T) bool { return reflect.ValueOf(entry).IsZero() })
}

func noReport(base *url.URL) error {
	return fmt.Errorf("the response of %s is no report of lso-exporter; check the address", base)
}

// getReport reads a route of one cluster, whether or not the exporter monitors several.
func getReport(ctx context.Context, client *http.Client, base *url.URL, cluster, route string, read bodyReader, warn func(string)) error {
	ctx, cancel := withRemoteTimeout(ctx)
	defer cancel()
	root := strings.TrimSuffix(base.String(), "/")
	r, err := get(ctx, client, root+route, read)
	if chosen := clusterRoute.FindStringSubmatch(strings.TrimPrefix(r.path, base.Path)); chosen != nil {
		warn(fmt.Sprintf("the exporter monitors several clusters; this report is on %q, the only one in which the selection is held back", chosen[1]))
	}
	if err == nil && r.needsCluster() {
		if cluster == "" {
			return fmt.Errorf("the exporter at %s monitors several clusters; select one with --cluster", base)
		}
		r, err = get(ctx, client, root+"/clusters/"+url.PathEscape(cluster)+route, read)
	}
	switch {
	case errors.Is(err, errInvalidJSON):
		return noReport(base)
	case err != nil:
		return fmt.Errorf("request the report of the exporter at %s: %w", base, err)
	case r.status == http.StatusUnauthorized:
		return fmt.Errorf("the exporter at %s requires authentication; pass --exporter.http-config", base)
	case r.status != http.StatusOK:
		return &refusedError{base, r}
	}
	return nil
}

// refusedError is a response with another status than 200.
type refusedError struct {
	base *url.URL
	reply
}

func (e *refusedError) Error() string {
	return fmt.Sprintf("the exporter at %s has no report: status %d, %.200q", e.base, e.status, e.refusal)
}

// MonitoredCluster returns wanted if a running exporter monitors a cluster of that name. Otherwise it
// returns the exporter's description of its cluster. known is false if the exporter does not say.
func MonitoredCluster(ctx context.Context, base *url.URL, wanted string) (name string, known bool) {
	ctx, cancel := withRemoteTimeout(ctx)
	defer cancel()
	r, err := getOnce(ctx, http.DefaultClient, base.String()+"/api/report?cluster="+url.QueryEscape(wanted), func(*http.Response) error { return nil })
	if err == nil && (r.status == http.StatusOK || r.status == http.StatusServiceUnavailable) { // the name is checked before readiness
		return wanted, true
	}
	_, name, known = strings.Cut(r.refusal, ": this exporter monitors ")
	return name, known
}

// FetchProofs adds a running exporter's proofs to a set. cluster selects one of several that
// the exporter monitors.
func FetchProofs(ctx context.Context, client *http.Client, base *url.URL, cluster string, kept *proof.Set) error {
	ctx, cancel := withRemoteTimeout(ctx)
	defer cancel()
	const route = "/api/v1/proofs"
	root := strings.TrimSuffix(strings.TrimSuffix(base.String(), "/"), route)
	read := func(response *http.Response) error {
		body := watchedReader{Reader: response.Body}
		kept.Read(base.String(), &body)
		return body.failure // unlike damaged content, it makes the exporter unreachable
	}
	r, err := get(ctx, client, root+route, read)
	if err == nil && r.needsCluster() {
		if cluster == "" {
			return fmt.Errorf("the exporter at %s monitors several clusters; select one with --cluster", base)
		}
		root += "/clusters/" + url.PathEscape(cluster)
		r, err = get(ctx, client, root+route, read)
	}
	switch {
	case err != nil:
		return fmt.Errorf("request the proof of the exporter at %s: %w", base, err)
	case r.status == http.StatusUnauthorized:
		return fmt.Errorf("the exporter at %s requires authentication; pass --exporter.http-config", base)
	case r.status == http.StatusNotFound: // the logs may still decide
		kept.Reject(base.String(), errors.New("it serves no proof: check the address and --cluster"))
	case r.status != http.StatusOK:
		return fmt.Errorf("the exporter at %s has no proof: status %d, %.200q", base, r.status, r.refusal)
	default:
		kept.AddSettled(fetchSettled(ctx, client, root)...)
	}
	return nil
}

// A watchedReader remembers why reading failed.
type watchedReader struct {
	io.Reader
	failure error
}

func (r *watchedReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != io.EOF {
		r.failure = err
	}
	return n, err
}

// fetchSettled returns the hangs whose right result an exporter has verified. It returns none after an
// error, which leaves deleted records in doubt.
func fetchSettled(ctx context.Context, client *http.Client, root string) (hangs []proof.Settled) {
	const maxPages = 20 // far beyond the history's limits
	for page, pages := 1, 1; page <= min(pages, maxPages); page++ {
		var incidents struct {
			Pages int `json:"pages"`
			Items []struct {
				Settled []proof.Settled `json:"settled"`
			} `json:"items"`
		}
		if _, err := get(ctx, client, fmt.Sprintf("%s/api/v1/incidents?limit=1000&page=%d", root, page), intoJSON(&incidents, largestResponse)); err != nil {
			return nil
		}
		pages = incidents.Pages
		for _, i := range incidents.Items {
			hangs = append(hangs, i.Settled...)
		}
	}
	return hangs
}

// clusterRoute matches the report of one of several clusters, below the exporter's URL.
var clusterRoute = regexp.MustCompile(`^/?clusters/(.+)/api/report$`)
