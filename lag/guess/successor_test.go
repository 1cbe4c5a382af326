package guess

import "testing"

func TestFamily(t *testing.T) {
	for name, want := range map[string]string{
		"cache-7f3a": "cache", "cache-e7f3a": "cache", "app.cache-5d9f7c-xzxbz": "app.cache", "report3": "report", "billing": "", "7f3a": "", "-7": "",
		"prod-eu1-billing": "prod-billing", "k8s-search-v2": "k-search", "cache-9b2c7b36-fade-4b2f": "cache",
	} {
		if got := familyOf(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}
