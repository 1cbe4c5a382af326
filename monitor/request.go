package monitor

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// Limits of a request to a running exporter.
const (
	remoteTimeout = 30 * time.Second
	// largestResponse ends an endless response. The demo's report takes about 5 kB for each transaction or group
	// that it lists, with the alerts and conditions. At that size, the limit holds about 50,000 of them.
	largestResponse = 256 << 20
	// largestRefusal holds the names of all clusters of an exporter.
	largestRefusal = 128 << 10

	busyAttempts = 5
	busyPause    = 2 * time.Second
)

// withRemoteTimeout limits the time of all requests for one answer.
func withRemoteTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, remoteTimeout, fmt.Errorf("no complete response within %v; check the address, or try again", remoteTimeout))
}

// A reply is what remains of a response after its body was read.
type reply struct {
	status int
	// refusal is the body, unless the status is 200.
	refusal string
	// path is the one that responded, which differs after a redirect.
	path string
	busy bool
}

// needsCluster reports whether the exporter has the route only for each of its clusters.
func (r reply) needsCluster() bool {
	return r.status == http.StatusNotFound && strings.Contains(r.refusal, "several clusters")
}

// A bodyReader consumes a response with the status 200.
type bodyReader func(*http.Response) error

// errInvalidJSON replaces the decoder's errors, which quote the response.
var errInvalidJSON = errors.New("the response has another format")

// intoJSON returns a bodyReader that decodes the first JSON value of a response into a struct.
func intoJSON(target any, limit int64) bodyReader {
	tooLarge := fmt.Errorf("the response is too large for the limit of %d MiB; check the address, or select a part with --group or --topic", limit>>20)
	return func(response *http.Response) error {
		if response.ContentLength > limit {
			return tooLarge
		}
		limited := io.LimitedReader{R: response.Body, N: limit}
		body := watchedReader{Reader: &limited}
		// One odd name must not cost the whole report.
		decoder := jsontext.NewDecoder(&body, jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))
		switch {
		case json.UnmarshalDecode(decoder, target) == nil:
			return nil
		case body.failure != nil:
			return body.failure
		case limited.N == 0:
			return tooLarge
		default:
			return errInvalidJSON
		}
	}
}

// get sends a request, and repeats it while the exporter is busy.
func get(ctx context.Context, client *http.Client, address string, read bodyReader) (reply, error) {
	for attempt := 1; ; attempt++ {
		r, err := getOnce(ctx, client, address, read)
		if !r.busy || attempt == busyAttempts {
			return r, err
		}
		select {
		case <-time.After(busyPause):
		case <-ctx.Done():
			return r, err
		}
	}
}

func getOnce(ctx context.Context, client *http.Client, address string, read bodyReader) (reply, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return reply{}, err
	}
	response, err := client.Do(request)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return reply{}, failed.Err // without the long URL
	} else if err != nil {
		return reply{}, err
	}
	defer response.Body.Close()
	r := reply{status: response.StatusCode, path: response.Request.URL.Path}
	if r.status == http.StatusOK {
		return r, read(response)
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, largestRefusal))
	r.refusal = strings.TrimSpace(string(body))
	r.busy = r.status == http.StatusServiceUnavailable && response.Header.Get("Retry-After") != ""
	return r, err
}
