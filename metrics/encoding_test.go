package metrics

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
)

// randomView has names that need escaping, and values of every magnitude.
func randomView(random *rand.Rand) *lag.View {
	v, pieces := aView(), []string{`"`, `\`, "\n", "é", "\xff", "}", " ", strings.Repeat("x", 130)}
	number := func() int64 { return random.Int64() >> random.IntN(64) }
	v.Groups = nil
	for n := range random.IntN(150) {
		g := lag.GroupView{Name: fmt.Sprintf("%03d", n), Topics: []lag.GroupTopicView{{Topic: "orders", Partitions: []lag.GroupPartitionView{{
			Committed: lag.KnownInt(lag.Offset(number())), HWMLag: lag.KnownInt(lag.Count(999_998 + n)), LSOLagFor: lag.KnownInt(time.Duration(number())),
		}}}}}
		for range random.IntN(30) {
			g.Name += pieces[random.IntN(len(pieces))]
		}
		v.Groups = append(v.Groups, g)
	}
	return v
}

func TestEncodingsEqualClientGolang(t *testing.T) {
	for seed := range matrix.Choose[uint64](3, 9) {
		random := rand.New(rand.NewPCG(seed, 0))
		var clusters combined
		for n := range 1 + seed%3 {
			e := at(0, Options{Cluster: fmt.Sprint("cluster ", n)})
			e.Publish(judged(randomView(random)))
			clusters = append(clusters, e)
		}
		reference := promhttp.HandlerForTransactional(selected{combined: clusters}, promhttp.HandlerOpts{EnableOpenMetrics: true})
		for _, accept := range []string{
			"text/plain", "application/openmetrics-text;version=1.0.0",
			"application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited",
		} {
			want := scrape(t, reference, "/", accept, "").Body.Bytes()
			plain, compressed := scrape(t, clusters, "/", accept, "").Body.Bytes(), scrape(t, clusters, "/", accept, "gzip").Body.Bytes()
			if !bytes.Equal(plain, want) || !bytes.Equal(gunzip(t, compressed), want) {
				t.Errorf("seed %d: %s differs from client_golang's output", seed, accept)
			}
		}
		families := familiesOf(t, text(t, Combine(clusters...)))
		for name, want := range map[string]int{"kafka_cluster_info": len(clusters), "lso_exporter_partitions": len(clusters), "lso_exporter_build_info": 1} {
			if got := len(families[name].GetMetric()); got != want {
				t.Errorf("seed %d: %d series of %s, want %d", seed, got, name, want)
			}
		}
	}
}
