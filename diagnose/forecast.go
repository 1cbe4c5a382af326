package diagnose

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Forecast is the outlook of a group that is behind on a topic (docs/concepts/forecasts.md).
type Forecast struct {
	Group string `json:"group"`
	Topic string `json:"topic"`
	// RetentionHeadroomSeconds is a lower bound of the time until retention.ms deletes an
	// unread record. NoHeadroom says why it is absent.
	RetentionHeadroomSeconds *float64 `json:"retention_headroom_seconds,omitempty"`
	NoHeadroom               string   `json:"no_headroom_reason,omitempty"`
	// SizeHeadroomSeconds estimates the same for retention.bytes.
	SizeHeadroomSeconds *float64 `json:"size_headroom_estimate_seconds,omitempty"`
	CatchUpSeconds      *float64 `json:"catch_up_seconds,omitempty"`
	// Sentence says all that in words. It is empty if nothing is known.
	Sentence string `json:"sentence,omitempty"`
}

func newForecast(f *forecast.Forecast, retention lag.Retention) Forecast {
	out := Forecast{Group: f.Group, Topic: f.Topic, NoHeadroom: string(f.NoHeadroom)}
	say := func(into **float64, value lag.Optional[time.Duration], soon, now string) {
		d, known := value.Get()
		switch {
		case !known:
			return
		case d > 0:
			now = fmt.Sprintf(soon, span(d))
		}
		*into, out.Sentence = new(d.Seconds()), out.Sentence+" "+now
	}
	say(&out.RetentionHeadroomSeconds, f.Headroom, "retention.ms can delete unread records in %s at the earliest.", "retention.ms can delete unread records at any moment.")
	say(&out.SizeHeadroomSeconds, f.SizeHeadroom, "retention.bytes deletes unread records in an estimated %s.", "By an estimate, retention.bytes can delete unread records at any moment.")
	if f.NoHeadroom == forecast.Denied {
		out.Sentence += " The retention is unknown: grant the DescribeConfigs ACL on the topic."
	}
	if retention.Deletes && retention.Bytes.IsKnown() && !f.SizeHeadroom.IsKnown() {
		out.Sentence += " retention.bytes can delete them sooner, and was not checked."
	}
	say(&out.CatchUpSeconds, f.CatchUp, "The group catches up in about %s.", "The group has almost caught up.")
	if out.Sentence != "" {
		out.Sentence = out.Sentence[1:]
	}
	return out
}

// skipSentences describes the latest skips.
func skipSentences(skips []forecast.Skip) (sentences []string) {
	const latest = 10
	for _, k := range skips[max(0, len(skips)-latest):] {
		what := "were deleted first. It may have fetched some of them before"
		if k.Cause == forecast.Reset {
			what = "still existed. Its commit passed them so fast that it probably reset to the end"
		}
		sentences = append(sentences, fmt.Sprintf("Partition %d: offsets %d to %d (%s) %s.", k.Partition, k.From, k.To-1, number(k.Offsets()), what))
	}
	return sentences
}

// rewinds returns the arguments of kafka-consumer-groups.sh that return a group to the first
// skipped record that still exists, for each partition.
func rewinds(f *forecast.Forecast, logStart func(partition int32) lag.Offset) (arguments []string) {
	var done []int32
	for _, k := range f.Skips {
		if from := max(k.From, logStart(k.Partition)); k.Cause == forecast.Reset && from < k.To && !slices.Contains(done, k.Partition) {
			done = append(done, k.Partition)
			arguments = append(arguments, fmt.Sprintf("--reset-offsets %s %s --to-offset %d --execute",
				option("--group", f.Group), option("--topic", fmt.Sprint(f.Topic, ":", k.Partition)), from))
		}
	}
	return arguments
}

// extension returns the arguments of kafka-configs.sh that double a topic's limits.
func extension(topic string, r lag.Retention) string {
	var values string
	if limit, limited := r.Time.Get(); limited {
		values = fmt.Sprint(",retention.ms=", max(2*limit, time.Hour).Milliseconds())
	}
	if limit, limited := r.Bytes.Get(); limited {
		values += fmt.Sprint(",retention.bytes=", max(2*limit, limit))
	}
	return fmt.Sprintf("--alter --entity-type topics %s --add-config %s", option("--entity-name", topic), values[min(1, len(values)):])
}
