package alerts

import (
	"encoding/json"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"
)

// trigger returns the metadata of a KEDA example, for a group on a topic.
func trigger(t *testing.T, example, group, topic string) map[string]string {
	content, err := os.ReadFile("../../../deploy/keda/" + example + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	var object struct {
		Spec struct {
			Fallback struct {
				Replicas int
				Behavior string
			}
			Triggers []struct{ Metadata map[string]string }
		}
	}
	if err := yaml.Unmarshal([]byte(strings.NewReplacer("billing", group, "orders", topic).Replace(string(content))), &object); err != nil {
		t.Fatal(err)
	}
	if f := object.Spec.Fallback; f.Replicas < 1 || f.Behavior != "currentReplicasIfHigher" {
		t.Errorf("the fallback of %s can scale down: %+v", example, f)
	}
	return object.Spec.Triggers[0].Metadata
}

// autoscalersSeeTheBacklog makes the requests of KEDA's scalers, at a time when ledger is
// blocked and refunds is stuck.
func (s *site) autoscalersSeeTheBacklog(t *testing.T, held time.Time) {
	for _, tt := range []struct {
		group, topic string
		known, work  bool
	}{{"bookkeeping", "ledger", true, false}, {"refunds", "returns", true, true}, {"nobody", "ledger", false, false}} {
		m := trigger(t, "prometheus", tt.group, tt.topic)
		result := evaluate(t, s.prometheus, m["query"], true, held, held)
		if m["ignoreNullValues"] != "false" || (len(result) == 1) != tt.known || tt.known && (result[0].last(t) > 0) != tt.work {
			t.Errorf("%s returns %v", m["query"], result)
		}

		m = trigger(t, "metrics-api", tt.group, tt.topic)
		address, err := url.Parse(m["url"])
		if err != nil {
			t.Fatal(err)
		}
		address.Host = s.exporter
		var page struct{ Items []struct{ Backlog *float64 } }
		body := get(t, address.String())
		if err := json.Unmarshal(body, &page); err != nil || m["valueLocation"] != "items.0.backlog" {
			t.Fatalf("%s at %s: %v", m["valueLocation"], address, err)
		}
		if known := len(page.Items) == 1 && page.Items[0].Backlog != nil; known != tt.known || known && (*page.Items[0].Backlog > 0) != tt.work {
			t.Errorf("%s returns %s", address, body)
		}
	}
}
