package metrics

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Unconfigured serves the metrics of a sidecar that has no valid configuration:
// a failed load, and no lso_exporter_config_info.
func Unconfigured() http.Handler {
	options := prometheus.GaugeOpts{Name: reloadSuccessful.Name, Help: reloadSuccessful.Help()}
	registry := prometheus.NewRegistry()
	registry.MustRegister(prometheus.NewGauge(options))
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
}
