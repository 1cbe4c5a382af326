package diagnose

import (
	"fmt"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Forecast is the outlook of a group that is behind on a topic (docs/concepts/paging.md).
type Forecast struct {
	Group string `json:"group"`
	Topic string `json:"topic"`
	// RetentionHeadroomSeconds is a lower bound of the time until a time limit costs an
	// unread record. NoHeadroom says why it is absent.
	RetentionHeadroomSeconds *float64 `json:"retention_headroom_seconds,omitempty"`
	NoHeadroom               string   `json:"no_headroom_reason,omitempty"`
	// SizeHeadroomSeconds estimates the same for retention.bytes.
	SizeHeadroomSeconds *float64 `json:"size_headroom_estimate_seconds,omitempty"`
	CatchUpSeconds      *float64 `json:"catch_up_seconds,omitempty"`
	// Sentence says all that in words. It is empty if nothing is known.
	Sentence string `json:"sentence,omitempty"`
}

// losses completes the sentence on each time limit.
var losses = map[forecast.Limit]string{
	forecast.RetentionTime: " can delete unread records",
	forecast.Tombstones:    " can remove unread deletions of keys",
	forecast.OffsetExpiry:  " can expire the group's committed offsets",
}

const (
	sizeNotChecked = "retention.bytes can delete them sooner, and was not checked."
	catchesUp      = "The group catches up in about %s."
)

// distant is the time beyond which a deletion does not matter in an incident. Every group that is behind
// has one, by default in seven days.
const distant = 24 * time.Hour

// news returns the sentence for the text report, which omits a distant deletion. It may be empty.
func (f Forecast) news() string {
	farByTime := f.RetentionHeadroomSeconds != nil && *f.RetentionHeadroomSeconds > distant.Seconds()
	nearBySize := f.SizeHeadroomSeconds != nil && *f.SizeHeadroomSeconds <= distant.Seconds()
	switch {
	case !farByTime, nearBySize, strings.Contains(f.Sentence, sizeNotChecked):
		return f.Sentence
	case f.CatchUpSeconds != nil && *f.CatchUpSeconds > 0:
		return fmt.Sprintf(catchesUp, spanOfSeconds(*f.CatchUpSeconds))
	}
	return ""
}

func newForecast(f *forecast.Forecast, retention lag.Retention) Forecast {
	out := Forecast{Group: f.Group, Topic: f.Topic, NoHeadroom: string(f.NoHeadroom)}
	say := func(into **float64, value lag.OptionalInt[time.Duration], soon, now string) {
		d, known := value.Get()
		switch {
		case !known:
			return
		case d > 0:
			now = fmt.Sprintf(soon, text.Span(d))
		}
		*into, out.Sentence = new(d.Seconds()), out.Sentence+" "+now
	}
	loss := string(f.Nearest.Limit) + losses[f.Nearest.Limit]
	say(&out.RetentionHeadroomSeconds, f.Headroom, loss+" in %s at the earliest.", loss+" at any moment.")
	say(&out.SizeHeadroomSeconds, f.SizeHeadroom, "retention.bytes deletes unread records in an estimated %s.", "By an estimate, retention.bytes can delete unread records at any moment.")
	if f.NoHeadroom == forecast.Denied {
		out.Sentence += " The retention is unknown: grant the DescribeConfigs ACL on the topic."
	}
	if retention.Deletes && retention.Bytes.IsKnown() && !f.SizeHeadroom.IsKnown() {
		out.Sentence += " " + sizeNotChecked
	}
	say(&out.CatchUpSeconds, f.CatchUp, catchesUp, "The group has almost caught up.")
	out.Sentence = strings.TrimPrefix(out.Sentence, " ")
	return out
}
