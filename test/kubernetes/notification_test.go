package kubernetes

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The guide's three commands and its values file lead to a page in PagerDuty and a ticket in Slack.
func TestFirstNotification(t *testing.T) {
	if !onNode(t) {
		return
	}
	var received sync.Map // the last request's body, by path
	services := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		received.Store(r.URL.Path, string(body))
		fmt.Fprint(w, "ok")
	}))
	defer services.Close()

	s := newStory(t, nil)
	s.awaitCoordinators()
	begun, plaintext := time.Now(), workload{brokers: directBrokers}
	writeFile(t, filepath.Join(s.dir, "values.yaml"), strings.Replace(plaintext.fromGuide(t, "# values.yaml"), "https://slack.example", services.URL, 1))
	t.Log(shell(t, s.dir, plaintext.fromGuide(t, installStandalone)+plaintext.fromGuide(t, sendTestAlert)))

	writeFile(t, filepath.Join(s.dir, "alertmanager.yml"), alertmanagerConfig(t, map[string]string{"pagerduty_url": services.URL + "/pagerduty"}))
	s.startServers(filepath.Join(s.dir, "alertmanager.yml"))
	s.loadRules()
	const working = "Next step: Nothing. The exporter reads Kafka"
	for path, parts := range map[string][]string{
		"/pagerduty": {`"routing_key":"INTEGRATION_KEY"`, `"summary":"[FIRING:1] LSOExporterTestPage: Test of`, working},
		"/WEBHOOK":   {`"title":"[FIRING:1] LSOExporterTestTicket: Test of`, working},
	} {
		s.await(func() string {
			body, _ := received.Load(path)
			for _, part := range parts {
				if !strings.Contains(fmt.Sprint(body), part) {
					return fmt.Sprintf("%s has received %v, want %s", path, body, part)
				}
			}
			return ""
		})
	}
	t.Logf("both arrived %v after the second command began", time.Since(begun).Round(time.Second))

	s.feed([]workload{{input: "orders"}})
	if _, _, err := s.client(kgo.TransactionalID("billing-0")).ProducerID(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.awaitOutput(strings.TrimSpace(plaintext.fromGuide(t, checkCluster)), "8 of 9 incidents page here.") // the guide's values declare no group
}
