package deps

import (
	"slices"
	"testing"
)

// The project logs through zerolog, so that every line has the configured level and format. One adapter
// serves the libraries that need log/slog.
func TestOnlyTheAdapterImportsSlog(t *testing.T) {
	const adapter = "web/serverlog.go"
	var importers []string
	for _, s := range tree(t) {
		if !s.test && slices.Contains(s.imports, "log/slog") {
			importers = append(importers, s.path)
		}
	}
	if !slices.Equal(importers, []string{adapter}) {
		t.Errorf("%v import log/slog, but only %s may: log through zerolog", importers, adapter)
	}
}
