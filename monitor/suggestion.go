package monitor

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose/suggest"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

// suggestions makes the observations behind "config suggest" safe for concurrent use.
type suggestions struct {
	mu       sync.Mutex
	observed suggest.Observations
}

func (s *suggestions) observe(view *lag.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.observed.Observe(view)
}

// under returns the function that makes a suggestion for a configuration. It works on a copy, so that it
// never holds up a sweep.
func (s *suggestions) under(c config.Config) func(*lag.View) suggest.Suggestion {
	return func(view *lag.View) suggest.Suggestion {
		s.mu.Lock()
		observed := s.observed.Clone()
		s.mu.Unlock()
		return observed.Suggest(c, view)
	}
}

// AskForSuggestion returns the entries that a running exporter suggests. cluster is as for AskExporter.
func AskForSuggestion(ctx context.Context, client *http.Client, base *url.URL, cluster string) (*suggest.Suggestion, error) {
	var s suggest.Suggestion
	err := getReport(ctx, client, base, cluster, "/api/suggestion?cluster="+url.QueryEscape(cluster), intoJSON(&s, largestResponse), func(string) {})
	refused, _ := errors.AsType[*refusedError](err)
	unprintable := func(line string) bool { return quote.Printable(line) != line }
	switch {
	case refused != nil && refused.status == http.StatusNotFound && strings.Contains(refused.refusal, "unknown route"):
		return nil, fmt.Errorf("the exporter at %s is too old to suggest entries; upgrade it, and let it run for ten minutes", base)
	case refused != nil && refused.status == http.StatusServiceUnavailable && !refused.busy:
		return nil, fmt.Errorf("the exporter at %s has no fresh view of Kafka: %.200q; try again when it is ready", base, refused.refusal)
	case err != nil:
		return nil, err
	case s.YAML == "", slices.ContainsFunc(append(strings.Split(s.YAML, "\n"), s.Warnings...), unprintable):
		return nil, noReport(base)
	}
	return &s, nil
}
