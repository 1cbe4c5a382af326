package command_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/web"
)

func suggestAt(url string, arguments ...string) harness.Result {
	return harness.Run(context.Background(), nil, "", append([]string{"config", "suggest", "--exporter=" + url}, arguments...)...)
}

func TestASuggestionIsLearnedAndMerged(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		const settings = "kafka: {brokers: BROKERS}\nreload: {interval: 0s}\n"
		r := harness.NewReloading(t, harness.NewCluster(t), settings)
		r.Create("invoices", harness.Everywhere(1))
		producer := r.Writer("billing-0")
		work := func(length time.Duration) {
			for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(7 * time.Second) {
				r.Begin(producer, "invoices", 0, 1)
				r.End(producer, kgo.TryCommit)
			}
		}
		r.KeepReading(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("invoices"))
		work(time.Minute)
		suggestAt(r.URL).MustSay(t, 0, `not learned yet`, `^  # - name: billing$`)

		work(10 * time.Minute)
		learned := suggestAt(r.URL)
		learned.MustSay(t, 0, `^applications:\n  - name: billing\n    groups: billing\n    transactional_ids: billing-\\d\+\n    commit_interval: [12]0s$`)

		r.Reload(settings+learned.Stdout, harness.Reloaded)
		work(time.Minute)
		suggestAt(r.URL).MustSay(t, 0, `left out: 1 already declared`, `nothing to suggest`)
		if setup := r.DiagnoseExporter("--setup"); !strings.Contains(setup.Stdout, "(1 of 1 group declared)") {
			t.Errorf("the setup ignores the entry:\n%s", setup.Stdout)
		}
	})
}

func TestSuggestSaysWhatIsWrong(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		cluster := harness.NewCluster(t)
		const settings = "clusters:\n- {cluster: whole, kafka: {brokers: BROKERS}}\n- {cluster: part, kafka: {brokers: BROKERS}, groups: {exclude: test}}\n" +
			"- {cluster: down, kafka: {brokers: ['127.0.0.1:1']}}\n"
		several := harness.NewReloading(t, cluster, settings).URL
		shard := harness.NewSite(t, cluster, "--shard.count=2", "--shard.index=1").URL
		old := harness.ServeHTTP(t, web.NewStatus(web.Status{View: func() *lag.View { return nil }, Report: func() *diagnose.Report { return nil }}))
		responds := func(body string) string {
			return harness.ServeHTTP(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }))
		}
		time.Sleep(time.Minute)
		for _, c := range []struct {
			harness.Result
			status int
			says   string
		}{
			{suggestAt(several, "--cluster=whole"), 0, ""},
			{suggestAt(several, "--cluster=part"), 0, "has a filter"},
			{suggestAt(shard), 0, "is shard 1 of 2"},
			{suggestAt(several), 1, "select one with --cluster"},
			{suggestAt(several, "--cluster=typo"), 1, "unknown cluster typo"},
			{suggestAt(shard, "--cluster=typo"), 1, "unknown cluster typo"},
			{suggestAt(several, "--cluster=down"), 1, "has no fresh view of Kafka"},
			{suggestAt(old), 1, "is too old"},
			{suggestAt(responds("{}")), 1, "check the address"},
			{suggestAt(responds(`{"yaml": "\u001b[2J"}`)), 1, "check the address"},
			{suggestAt(shard, "--cluster-id=another"), 2, "wrong cluster"},
			{suggestAt(""), 2, "add --exporter=HOST:PORT"},
			{suggestAt(shard, "--exporter.http-config=missing.yml"), 2, "missing.yml"},
		} {
			if c.Status != c.status || !strings.Contains(c.Stderr, c.says) || (c.Stderr == "") != (c.says == "") || (c.Stdout == "") != (c.status != 0) {
				t.Errorf("got %+v, want the status %d and %q", c.Result, c.status, c.says)
			}
		}
	})
}
