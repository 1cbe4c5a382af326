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

// The collector describes each request at debug level, which must cost nothing at a higher one.
func TestLineBelowTheLevelIsNotBuilt(t *testing.T) {
	o := newLogOutput(new(strings.Builder), config.Log{Level: "info", Format: "json"})
	derived := o.logger().With().Str("cluster", "a").Logger()
	if derived.Debug().Enabled() {
		t.Error("a debug line is built at info level")
	}
	o.use(config.Log{Level: "debug", Format: "json"})
	if !derived.Debug().Enabled() {
		t.Error("a debug line is not built after a reload to debug level")
	}
}
