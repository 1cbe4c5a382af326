package web

import (
	"context"
	"log"
	"log/slog"
	"strings"

	"github.com/rs/zerolog"
)

// libraryLoggers adapts a logger for Prometheus' exporter toolkit and for net/http, which cannot use zerolog.
func libraryLoggers(logger zerolog.Logger) (forToolkit *slog.Logger, forServer *log.Logger) {
	handler := zerolog.NewSlogHandler(logger)
	return slog.New(ofHTTP{handler}), slog.NewLogLogger(handler, slog.LevelWarn)
}

// ofHTTP rewords the toolkit's "TLS is disabled.", which readers take to be about Kafka.
type ofHTTP struct{ slog.Handler }

func (h ofHTTP) Handle(ctx context.Context, r slog.Record) error {
	if state, ok := strings.CutPrefix(r.Message, "TLS is "); ok {
		r.Message = "HTTPS is " + strings.TrimSuffix(state, ".") + " on the exporter's own port"
	}
	return h.Handler.Handle(ctx, r)
}
