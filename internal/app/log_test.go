package app

import (
	"errors"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/config"
)

func TestInOneLine(t *testing.T) {
	for lines, want := range map[int]string{1: "a", 3: "a; a; a", 20: strings.Repeat("a; ", 19) + "a", 22: strings.Repeat("a; ", 20) + "and 2 more"} {
		err := errors.New(strings.TrimSuffix(strings.Repeat("a\n", lines), "\n"))
		if got := inOneLine(err); got != want {
			t.Errorf("%d lines: %s", lines, got)
		}
	}
}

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
