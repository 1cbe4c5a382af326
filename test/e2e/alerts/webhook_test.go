package alerts

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

// An alert is one alert in an Alertmanager notification.
type alert struct {
	Status       string
	Labels       map[string]string
	Annotations  map[string]string
	receiver     string // the path of the webhook
	notification int    // the same for the alerts that came together
}

// is reports whether the alert has the given name, status and topic.
func (a alert) is(name, status, topic string) bool {
	return a.Labels["alertname"] == name && a.Status == status && a.Labels["topic"] == topic
}

// A webhook receives Alertmanager notifications.
type webhook struct {
	url    string
	mu     sync.Mutex
	alerts []alert
}

func newWebhook(t *testing.T) *webhook {
	w := &webhook{}
	server := httptest.NewServer(w)
	t.Cleanup(server.Close)
	w.url = server.URL
	return w
}

// ServeHTTP receives one notification.
func (w *webhook) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var message struct{ Alerts []alert }
	if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
		return // not from Alertmanager
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	first := len(w.alerts)
	for _, a := range message.Alerts {
		a.receiver, a.notification = r.URL.Path, first
		w.alerts = append(w.alerts, a)
	}
}

// received are the alerts that have arrived.
func (w *webhook) received() []alert {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.alerts)
}

// await waits for an alert.
func (w *webhook) await(t *testing.T, name, status, topic string) (found alert) {
	t.Helper()
	kit.Await(t, patience, pollInterval, func() string {
		alerts := w.received()
		for _, a := range alerts {
			if a.is(name, status, topic) {
				found = a
				return ""
			}
		}
		return fmt.Sprintf("no %s alert %s on %s among %v", status, name, topic, alerts)
	})
	return found
}
