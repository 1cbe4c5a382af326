package app

import (
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/config"
)

// Log lines follow the configuration.
func TestLogOutput(t *testing.T) {
	var out strings.Builder
	o := newLogOutput(&out, config.Log{Level: "warn", Format: "json"})
	logger := o.logger()
	logger.Info().Msg("one")
	o.use(config.Log{Level: "debug", Format: "text"})
	logger.Debug().Msg("two")
	o.use(config.Log{Level: "error", Format: "json"})
	logger.Warn().Msg("three")
	logger.Error().Msg("four")
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 2 || !strings.HasSuffix(lines[0], "DBG two") || !strings.Contains(lines[1], `"message":"four"`) {
		t.Errorf("logged %q", lines)
	}
}
