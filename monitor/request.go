package monitor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/input/jsonstream"
)

// Limits of a request to a running exporter.
const (
	remoteTimeout = 30 * time.Second
	// largestReport applies to a response that states its length, as an exporter's does. Any other may
	// be endless, so largestStream keeps it within the memory of a sidecar.
	largestReport = 256 << 20
	largestStream = 64 << 20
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

// intoJSON returns a bodyReader that decodes into a struct.
func intoJSON(target any) bodyReader {
	return func(response *http.Response) error {
		limit := int64(largestReport)
		if response.ContentLength < 0 {
			limit = largestStream
		}
		err := jsonstream.ErrTooLarge
		if response.ContentLength <= limit {
			err = jsonstream.Decode(response.Body, target, limit)
		}
		if errors.Is(err, jsonstream.ErrTooLarge) {
			return fmt.Errorf("%w for the limit of %d MiB; check the address, or select a part with --group or --topic", err, limit>>20)
		}
		return err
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
