package metrics

import (
	"slices"

	dto "github.com/prometheus/client_model/go"
)

// sparePercent of the limit must stay free when an omitted bundle returns. Sparse series come and go
// with every sweep, and would otherwise switch the last bundles on and off.
const sparePercent = 5

// logHistograms is the bundle of the only series outside a view that can be omitted.
var logHistograms = bundleID{rank: statistics}

// A selection is the part of an inventory that fits a sample limit. It is immutable.
type selection struct {
	*inventory
	own     ownSamples // those for which it has left room
	omitted map[bundleID]bool
	// essential is the number of samples that no limit omits.
	essential int
}

// ownSamples counts the samples of a response that do not belong to the view.
type ownSamples struct{ essential, histograms int }

// fit selects whole ranks while they fit, then a part of the next rank, and nothing after that.
// before has the bundles that the previous selection omitted.
func (v *inventory) fit(limit int, own ownSamples, before map[bundleID]bool) *selection {
	s := &selection{inventory: v, own: own, omitted: make(map[bundleID]bool, len(before))}
	s.essential = own.essential + sizeOf(v.bundles[essential])
	byRank := v.bundles
	byRank[statistics] = []*bundle{{bundleID: logHistograms, size: own.histograms}}
	room := limit - s.essential
	for _, bundles := range byRank[essential+1:] {
		size := sizeOf(bundles)
		if size > room {
			s.omitSome(bundles, room, limit*sparePercent/100, before)
		}
		room -= size
	}
	return s
}

// omitSome omits the bundles that exceed the room. Those that were omitted before displace no others.
func (s *selection) omitSome(bundles []*bundle, room, spare int, before map[bundleID]bool) {
	var staying, returning []*bundle
	for _, b := range slices.SortedStableFunc(slices.Values(bundles), byTurn) {
		if before[b.bundleID] {
			returning = append(returning, b)
		} else {
			staying = append(staying, b)
		}
	}
	room = s.admit(staying, room)
	s.admit(returning, room-spare)
}

// admit omits each bundle that does not fit beside the earlier ones, and returns the remaining room.
func (s *selection) admit(bundles []*bundle, room int) int {
	for _, b := range bundles {
		if b.size <= room {
			room -= b.size
		} else {
			s.omitted[b.bundleID] = true
		}
	}
	return room
}

func sizeOf(bundles []*bundle) (n int) {
	for _, b := range bundles {
		n += b.size
	}
	return n
}

// addOmitted adds the numbers of omitted series to a map by metric.
func (s *selection) addOmitted(cut map[string]int, own []*dto.MetricFamily) {
	for metric, runs := range s.runs {
		for _, r := range runs {
			if s.omitted[r.bundle.bundleID] {
				cut[metric] += r.length
			}
		}
	}
	for _, f := range own {
		if s.omits(f) {
			cut[f.GetName()] += samplesIn(f)
		}
	}
}

// omits reports whether a family outside the view is omitted.
func (s *selection) omits(f *dto.MetricFamily) bool {
	return s.omitted[logHistograms] && isLogHistogram(f)
}

func isLogHistogram(f *dto.MetricFamily) bool {
	return slices.ContainsFunc(logMetrics, func(m Metric) bool { return m.Type == Histogram && m.Name == f.GetName() })
}

func countOwn(families []*dto.MetricFamily) (n ownSamples) {
	for _, f := range families {
		if isLogHistogram(f) {
			n.histograms += samplesIn(f)
		} else {
			n.essential += samplesIn(f)
		}
	}
	return n
}

// samplesIn counts the samples of a family as Prometheus does.
func samplesIn(f *dto.MetricFamily) (n int) {
	const sumAndCount, infiniteBucket = 2, 1
	for _, m := range f.Metric {
		switch {
		case m.Histogram != nil:
			n += len(m.Histogram.Bucket) + infiniteBucket + sumAndCount
			if m.Histogram.Schema != nil { // Prometheus can store the native form too
				n++
			}
		case m.Summary != nil:
			n += len(m.Summary.Quantile) + sumAndCount
		default:
			n++
		}
	}
	return n
}
