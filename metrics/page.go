package metrics

import "github.com/lso-exporter/lso-exporter/judge"

// chunkSize is how much of an uncompressed page is held in memory.
const chunkSize = 32 << 10

// A page holds the samples of one judged view.
type page struct {
	options *Options
	objects *objects
	// selection is nil without a sample limit.
	selection *selection
}

// newPage panics if the view holds an object twice.
func newPage(judged judge.Result, options *Options, applications *applicationLabels) *page {
	return &page{options: options, objects: objectsOf(judged, options, applications)}
}

// with returns a page of the same view with another selection.
func (p page) with(s *selection) *page {
	p.selection = s
	return &p
}

// omitted returns the bundles that a page omits. The page may be nil.
func (p *page) omitted() map[bundleID]bool {
	if p == nil || p.selection == nil {
		return nil
	}
	return p.selection.omitted
}

// each yields the samples of a metric, if the page has that metric.
func (p *page) each(s *source, yield func([]*label, float64)) {
	if omitted := p.omitted(); len(omitted) > 0 {
		p.selection.eachExcept(omitted, s, p.objects, yield)
	} else if p.options.shows(*s) {
		s.each(p.objects, yield)
	}
}

// encode yields the encoded samples of a metric, in non-empty chunks of buffer.
func (p *page) encode(s *source, e encoding, buffer []byte, yield func([]byte)) {
	buffer = buffer[:0]
	p.each(s, func(labels []*label, value float64) {
		buffer = e.appendSample(buffer, s, labels, value)
		if len(buffer) >= chunkSize {
			yield(buffer)
			buffer = buffer[:0]
		}
	})
	if len(buffer) > 0 {
		yield(buffer)
	}
}
