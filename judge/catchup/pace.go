package catchup

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A pace estimates the time to go, for the lines of progress. Nothing is decided by it. Package forecast cannot
// help here, because it follows only the backlogs that producers' timestamps show to be old.
//
// It compares the backlogs just after two commits, which cancels the sawtooth between commits.
type pace struct{ peak, last backlog }

type backlog struct {
	at      time.Time
	offsets lag.Count
}

// afterCommit applies the backlog of a sweep that has seen a commit.
func (p *pace) afterCommit(now backlog) {
	if now.offsets >= p.peak.offsets {
		p.peak = now
	}
	p.last = now
}

// timeToGo returns 0 unless the backlog has shrunk, and the estimate has not passed.
func (p *pace) timeToGo(now time.Time) time.Duration {
	shrunk := p.peak.offsets - p.last.offsets
	if shrunk == 0 {
		return 0
	}
	share := float64(p.last.offsets) / float64(shrunk)
	left := time.Duration(min(share*float64(p.last.at.Sub(p.peak.at)), float64(longestEstimate)))
	return max(0, left-now.Sub(p.last.at)).Round(time.Second)
}

// longestEstimate keeps the estimate for a backlog that barely shrinks within a Duration.
const longestEstimate = 365 * 24 * time.Hour
