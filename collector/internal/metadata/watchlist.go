package metadata

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Watchlist finds the topics that an ACL has taken out of the samples. Kafka omits them like deleted
// ones, but denies a request that names them. The zero value has watched nothing. A copy keeps its state.
type Watchlist struct {
	shown   []string                // by the last sample, sorted
	missing map[string]missingTopic // never modified once Update has returned
}

// A missingTopic was in an earlier sample, and is not known to be deleted or outside the scope.
type missingTopic struct {
	since  time.Time
	denied bool // by the last response on it
}

// Has reports whether the last sample had a topic, or may have lacked it because of an ACL.
func (w *Watchlist) Has(topic string) bool {
	_, missing := w.missing[topic]
	return missing || contains(w.shown, topic)
}

// Update applies the sorted topics of the next sample. It returns the hidden ones, sorted, and counts an
// error for each. source is the broker that has listed the topics.
func (w *Watchlist) Update(ctx context.Context, c broker.Caller, source int32, shown []string, filter func(topic string) bool) (hidden []string) {
	missing, now := make(map[string]missingTopic), c.Now()
	maps.Copy(missing, w.missing)
	if !slices.Equal(w.shown, shown) {
		for _, name := range w.shown {
			// The transaction log has no alerts as a topic, and its own collector reports a denial.
			if !contains(shown, name) && name != kafka.TransactionStateTopic {
				missing[name] = missingTopic{since: now}
			}
		}
	}
	maps.DeleteFunc(missing, func(name string, t missingTopic) bool {
		return contains(shown, name) || !filter(name) || now.Sub(t.since) >= lag.HiddenAtMost
	})
	w.shown, w.missing = shown, missing
	if len(missing) == 0 {
		return nil
	}
	names := slices.Sorted(maps.Keys(missing))
	codes := errorCodes(ctx, c, c.Any(source), names)
	for _, name := range names {
		if code, answered := codes[name]; w.apply(name, code, answered) {
			hidden = append(hidden, name)
			m := broker.CodeError(lag.TopicResource(name), lag.APIMetadata, kerr.TopicAuthorizationFailed.Code)
			m.Detail = "an ACL hides it. " + lag.HiddenLasts
			c.Report(m)
		}
	}
	return hidden
}

// apply records what Kafka has answered for a missing topic, and reports whether this sweep counts it as hidden.
func (w *Watchlist) apply(name string, code int16, answered bool) (hidden bool) {
	switch t := w.missing[name]; {
	case !answered:
		return t.denied
	case kafka.Denied(code):
		w.missing[name] = missingTopic{since: t.since, denied: true}
		return true
	case t.denied && code != kerr.UnknownTopicOrPartition.Code:
		// The ACL was granted during this sweep, so only the next one has the topic.
		w.missing[name] = missingTopic{since: t.since}
		return true
	}
	delete(w.missing, name) // it was deleted, or has left the scope
	return false
}

// errorCodes requests topics by name. It returns the code of each topic that the response has.
func errorCodes(ctx context.Context, c broker.Caller, id int32, topics []string) map[string]int16 {
	codes := make(map[string]int16)
	broker.Send(ctx, c, id, kafka.Metadata(topics...), func(resp *kmsg.MetadataResponse, _ broker.Origin) {
		for _, t := range resp.Topics {
			codes[kafka.String(t.Topic)] = t.ErrorCode
		}
	})
	return codes
}

func contains(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}
