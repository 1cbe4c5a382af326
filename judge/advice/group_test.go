package advice

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestAdviceOnEphemeralGroupsGivesThePriceFirst(t *testing.T) {
	advises := regexp.MustCompile(".* to `?alerts.ephemeral_groups")
	for _, pattern := range []string{"judge/*/*.go", "diagnose/*.go", "alerting/*.go", "web/templates/*.html", "docs/runbooks/*.md"} {
		paths, _ := filepath.Glob("../../" + pattern)
		if len(paths) == 0 {
			t.Errorf("no file matches %s", pattern)
		}
		for _, path := range paths {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for _, advice := range advises.FindAllString(string(text), -1) {
				if !strings.Contains(advice, "notify nobody") {
					t.Errorf("%s omits the price: %s", path, advice)
				}
			}
		}
	}
}
