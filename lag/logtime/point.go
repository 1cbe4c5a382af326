package logtime

import "github.com/lso-exporter/lso-exporter/lag"

// point bounds append times around an offset. Lower offsets were appended no later than before. This
// offset and higher offsets were appended no earlier than after. Times are Unix milliseconds.
//
// Points are a large part of the exporter's heap, so after and its origin share a word.
type point struct {
	offset lag.Offset
	before int64
	packed int64
}

// origin holds flags that say where a point's after bound comes from.
type origin int64

const (
	observed origin = 0
	// exact means that after is the timestamp of the record at the point's offset.
	exact origin = 1
	// skewed means that the record's timestamp is later than its observation. Later
	// offsets appear equally young, because the time index returns this record first.
	skewed origin = 2

	originBits = 2
)

func newPoint(offset lag.Offset, before, after int64, from origin) point {
	p := point{offset: offset, before: before}
	p.setAfter(after, from)
	return p
}

func (p *point) setAfter(after int64, from origin) {
	const earliest = -1 << (63 - originBits) // a client can set any timestamp
	p.packed = max(after, earliest)<<originBits | int64(from)
}

func (p point) after() int64   { return p.packed >> originBits }
func (p point) origin() origin { return origin(p.packed & (1<<originBits - 1)) }
func (p point) exact() bool    { return p.origin()&exact != 0 }
func (p point) skewed() bool   { return p.origin()&skewed != 0 }

// hasTimestampOf reports whether after is the timestamp of the record at an offset.
func (p point) hasTimestampOf(offset lag.Offset) bool { return p.exact() && p.offset == offset }
