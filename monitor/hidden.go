package monitor

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/monitor/probe"
)

// hiddenTopics looks for the monitored topics that ACLs hide, although no sweep has ever seen them. They
// reach only reports, and raise no ticket.
type hiddenTopics struct {
	last atomic.Pointer[topicProbe] // nil before the first probe that was answered
}

type topicProbe struct {
	at     time.Time
	denied diagnose.DeniedTopics
}

// denied returns the result of the last probe. It is safe for concurrent use.
func (h *hiddenTopics) denied() diagnose.DeniedTopics {
	if last := h.last.Load(); last != nil {
		return last.denied
	}
	return nil
}

// forget drops that result.
func (h *hiddenTopics) forget() { h.last.Store(nil) }

// probe asks the cluster of a view. It returns why that failed, or "".
func (h *hiddenTopics) probe(ctx context.Context, client collector.Client, c config.Config, view *lag.View) (failure string) {
	prober := probe.New(client, view, setupProbeTimeout)
	if prober == nil {
		return "no broker responds"
	}
	next, last := &topicProbe{at: time.Now(), denied: make(diagnose.DeniedTopics)}, h.last.Load()
	names, failure := prober.HiddenTopics(ctx, selectionOf(c).TopicNames, c)
	if failure != "" {
		return failure
	}
	for _, n := range names {
		switch {
		case !n.Prefix && !c.Shard.Owns(n.Text):
		case last == nil:
			next.denied[n] = next.at
		case last.denied[n].IsZero(): // the ACL can have come just after that probe
			next.denied[n] = last.at
		default:
			next.denied[n] = last.denied[n]
		}
	}
	h.last.Store(next)
	return ""
}

// follow probes as often as the exporter audits, until ctx is done. Every shard does so for its own topics.
// A sidecar does not, because thousands of them would each list the cluster's ACLs. inherited is the
// view from before the client's first sweep, or nil.
func (h *hiddenTopics) follow(ctx context.Context, client collector.Client, c config.Config, inherited *lag.View, view func() *lag.View) {
	if !c.Collectors.Audit || c.Audit.Interval == 0 || c.Scope.Kind != config.ScopeAll {
		h.forget() // a reload may have turned it off
		return
	}
	for {
		wait := c.Audit.Interval
		if v := view(); v == inherited {
			wait = time.Second // the client knows the brokers only after its first sweep
		} else if h.probe(ctx, client, c, v) != "" {
			wait = min(wait, time.Minute)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
	}
}

// findHiddenTopics probes once, for a diagnosis whose sweeps have ended with a view. If the probe fails, it
// adds an error to the view, unless that has one that explains it.
func (d Diagnosis) findHiddenTopics(ctx context.Context, client collector.Client, c config.Config, view *lag.View) diagnose.DeniedTopics {
	onlyNamedTopics := len(d.Topics) > 0 && len(d.TransactionalIDs)+len(d.Applications) == 0
	if onlyNamedTopics || view.Failure != "" {
		return nil // the report says that a named topic is not listed
	}
	var found hiddenTopics
	c.Shard = config.Shard{}
	failure := found.probe(ctx, client, c, view)
	if failure != "" && !slices.ContainsFunc(view.Missed, func(m lag.Miss) bool { return m.Silent() }) {
		cluster := lag.Resource{Type: lag.ResourceCluster}
		view.Missed = append(slices.Clip(view.Missed), lag.Miss{
			Kind: lag.MissOther, Subject: cluster.String(), Resource: cluster, Count: 1, Detail: "hidden topics were not looked for: " + failure,
		})
	}
	return found.denied()
}
