package config

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/input/properties"
)

// treatmentOf translates a property beside each mechanism.
func treatmentOf(key string) string {
	treatment := "ignored"
	for _, mechanism := range []string{saslPlain, oauthMechanism, kerberosMechanism} {
		f := &clientFile{unused: map[string]properties.Property{key: {Value: "x"}}}
		f.unused["security.protocol"], f.unused["sasl.mechanism"] = properties.Property{Value: "SASL_SSL"}, properties.Property{Value: mechanism}
		f.translate()
		if slices.Contains(f.supported, key) {
			return "used"
		}
		if len(f.problems) == 1 && f.problems[0].Key == key && alternativeTo(key) != "" {
			treatment = "refused"
		} else if len(f.problems) > 0 && treatment == "ignored" {
			treatment = "refused without a way forward"
		}
	}
	return treatment
}

func TestReferenceCoversEveryClientProperty(t *testing.T) {
	read := func(name string) string {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(content)
	}
	documented := make(map[string]string)
	for _, row := range regexp.MustCompile(`(?m)^\| (.*) \| (used|ignored|refused) \|`).FindAllStringSubmatch(read("../docs/reference/client-properties.md"), -1) {
		for _, name := range splitList(row[1]) {
			documented[strings.Trim(name, "`")] = row[2]
		}
	}
	matched := make(map[string]bool)
	for key := range strings.Lines(read("testdata/client-properties.txt")) {
		key = strings.TrimSpace(key)
		if strings.HasPrefix(key, "#") {
			continue
		}
		name := key
		for end := len(key); documented[name] == "" && end > 0; end-- {
			name = key[:end] + "*"
		}
		matched[name] = true
		if got := treatmentOf(key); got != documented[name] {
			t.Errorf("%s is %s, but the reference says %q", key, got, documented[name])
		}
	}
	for name := range documented {
		if !matched[name] {
			t.Errorf("the reference lists %s, which no client has", name)
		}
	}
}
