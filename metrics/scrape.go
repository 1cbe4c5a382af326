package metrics

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"slices"

	"github.com/klauspost/compress/gzhttp"
	"github.com/klauspost/compress/gzip"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
)

// Combine returns a handler that serves several expositions in one scrape. Each must
// have its own Options.Cluster. Metrics without that label come from the first.
func Combine(expositions ...*Exposition) http.Handler { return combined(expositions) }

type combined []*Exposition

// gather returns the current pages and the exporter's own metrics.
func (c combined) gather() (pages []*page, own []*dto.MetricFamily, err error) {
	for _, e := range c {
		p, families, failed := e.gather()
		if err = errors.Join(err, failed); p != nil {
			pages = append(pages, p)
		}
		for _, f := range families {
			i := slices.IndexFunc(own, func(o *dto.MetricFamily) bool { return o.GetName() == f.GetName() })
			switch {
			case i < 0:
				own = append(own, f)
			case slices.ContainsFunc(f.Metric[0].Label, func(l *dto.LabelPair) bool { return l.GetName() == e.options.ClusterLabel }):
				own[i].Metric = append(own[i].Metric, f.Metric...)
			}
		}
	}
	return pages, own, err
}

// Gather implements prometheus.TransactionalGatherer.
func (c combined) Gather() ([]*dto.MetricFamily, func(), error) {
	return selected{combined: c}.Gather()
}

// selected builds only the named families of the views, or all without names.
type selected struct {
	combined
	names []string
}

// Gather implements prometheus.TransactionalGatherer.
func (c selected) Gather() ([]*dto.MetricFamily, func(), error) {
	pages, own, err := c.gather()
	var families []*dto.MetricFamily
	for _, s := range sources {
		if len(c.names) > 0 && !slices.Contains(c.names, s.Name) {
			continue
		}
		family := s.family()
		for _, p := range pages {
			p.each(&s, func(labels []*label, value float64) { family.Metric = append(family.Metric, s.sample(labels, value)) })
		}
		if len(family.Metric) > 0 {
			families = append(families, family)
		}
	}
	return append(families, own...), func() {}, err
}

// accepted are the formats of promhttp with OpenMetrics enabled.
var accepted = expfmt.DefaultOpenMetricsAcceptedFormats()

// compressed wraps a handler so that it responds with gzip if the client accepts that. The fastest
// level is enough, because the lines of a scrape differ little.
var compressed = func() func(http.Handler) http.HandlerFunc {
	wrap, err := gzhttp.NewWrapper(
		gzhttp.CompressionLevel(gzip.BestSpeed), gzhttp.AcceptWildcards(true),
		gzhttp.EnableZstd(false), gzhttp.AllowCompressedRequests(false),
	)
	must(err)
	return wrap
}()

// ServeHTTP serves a scrape.
func (c combined) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	compressed(http.HandlerFunc(c.serveUncompressed)).ServeHTTP(w, r)
}

// serveUncompressed leaves name[] parameters and rare formats to promhttp.
func (c combined) serveUncompressed(w http.ResponseWriter, r *http.Request) {
	format := expfmt.NegotiateAccept(r.Header, accepted...)
	e, direct := encodingOf(format)
	if names := r.URL.Query()["name[]"]; !direct || names != nil {
		options := promhttp.HandlerOpts{EnableOpenMetrics: true, DisableCompression: true}
		promhttp.HandlerForTransactional(selected{c, names}, options).ServeHTTP(w, r)
		return
	}
	// Only the process collectors can fail, and that costs only their families.
	pages, own, _ := c.gather()
	w.Header().Set("Content-Type", string(format))
	w.Header().Add("Vary", "Accept")
	client := scraper{w}
	stream(client.send, pages, e)
	streamOwn(client, own, format)
}

// A scraper is the response to a scrape. A write fails only if the client has gone, so that is no error.
type scraper struct{ response io.Writer }

func (s scraper) send(b []byte) { _, _ = s.response.Write(b) }

// Write implements io.Writer.
func (s scraper) Write(b []byte) (int, error) {
	s.send(b)
	return len(b), nil
}

// streamOwn writes the families that end a response.
func streamOwn(client scraper, families []*dto.MetricFamily, format expfmt.Format) {
	buffered := bufio.NewWriterSize(client, chunkSize)
	encoder := expfmt.NewEncoder(buffered, format)
	for _, f := range families {
		must(encoder.Encode(f))
	}
	must(encoder.(expfmt.Closer).Close())
	must(buffered.Flush())
}

// stream writes pages, family by family.
func stream(write func([]byte), pages []*page, e encoding) {
	buffer := make([]byte, 2*chunkSize)
	for i := range sources {
		s, size, begun := &sources[i], 0, false
		chunks := func(yield func([]byte)) {
			for _, p := range pages {
				p.encode(s, e, buffer, yield)
			}
		}
		if e == protobuf {
			chunks(func(chunk []byte) { size += len(chunk) })
		}
		chunks(func(chunk []byte) {
			if !begun {
				write(e.header(s, size))
				begun = true
			}
			write(chunk)
		})
	}
}
