// Package promapi uses the HTTP API of a Prometheus that a test has started.
package promapi

import (
	"encoding/json"
	"net/http"
	"net/url"
	"testing"
	"time"
)

// Get returns the data of a route below /api/v1/. address is HOST:PORT. Any error fails the test.
func Get[T any](t testing.TB, address, route string, parameters url.Values) T {
	t.Helper()
	resp, err := http.Get("http://" + address + "/api/v1/" + route + "?" + parameters.Encode())
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var body struct {
		Data  T
		Error string
	}
	if err := json.NewDecoder(resp.Body).Decode(&body); err != nil {
		t.Fatalf("%s %v: %s: %v", route, parameters, resp.Status, err)
	}
	if body.Error != "" {
		t.Fatalf("%s %v: %s", route, parameters, body.Error)
	}
	return body.Data
}

// Query returns the result of an instant query, such as a model.Vector.
func Query[R any](t testing.TB, address, expression string, at time.Time) R {
	t.Helper()
	parameters := url.Values{"query": {expression}, "time": {at.Format(time.RFC3339Nano)}}
	return Get[struct{ Result R }](t, address, "query", parameters).Result
}
