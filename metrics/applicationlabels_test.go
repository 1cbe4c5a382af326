package metrics

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const lowerCase = "abcdefghijklmnopqrstuvwxyz"

// nameMaker returns a function that makes a random string of an alphabet.
func nameMaker() func(alphabet string, length int) string {
	chance := rand.New(rand.NewPCG(1, 2))
	return func(alphabet string, length int) string {
		name := make([]byte, length)
		for i := range name {
			name[i] = alphabet[chance.IntN(len(alphabet))]
		}
		return string(name)
	}
}

func TestNoFamilyOfNamesUsesUpTheLabels(t *testing.T) {
	const base62, largestFamily = lowerCase + "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789", 150
	some := nameMaker()
	for family, c := range map[string]struct {
		name func(n int) string
		most int
	}{
		"KSUIDs":                    {func(int) string { return "sink-" + some(base62, 27) }, 2 * maxRandomNames},
		"a UUID in the middle":      {func(int) string { return some("0123456789abcdef", 32) + "-sink" }, 2 * maxRandomNames},
		"letters of any length":     {func(n int) string { return "sink-" + some(lowerCase, 4+n%9) }, largestFamily},
		"letters without a prefix":  {func(int) string { return some(lowerCase, 10) }, largestFamily},
		"base 64 without a prefix":  {func(int) string { return some(base62+"-_", 16) }, largestFamily},
		"letters before their name": {func(int) string { return some(lowerCase, 6) + "-sink" }, largestFamily},
	} {
		labels, view := newApplicationLabels(), &lag.View{Ended: time.Unix(1_800_000_000, 0)}
		for n := range 2000 {
			labels.of(c.name(n), view)
		}
		if len(labels.used) > c.most {
			t.Errorf("%s take %d labels", family, len(labels.used))
		}
		for _, name := range []string{"billing", "fraud-check-v2", "orders-to-s3"} {
			if labels.of(name, view) != name {
				t.Errorf("%s leave no label for %s", family, name)
			}
		}
	}
}

func TestAFleetWithOnePrefixKeepsItsLabels(t *testing.T) {
	labels, view, some := newApplicationLabels(), &lag.View{}, nameMaker()
	for n := range 150 {
		if name := "prod-" + some("aeinorst", 5+n%9); labels.of(name, view) != name {
			t.Fatalf("application %d has no label", n)
		}
	}
}

func TestOnlyDeclaredApplicationsExceedTheLimitOnLabels(t *testing.T) {
	labels, some := newApplicationLabels(), nameMaker()
	view := &lag.View{Ended: time.Unix(1_800_000_000, 0), Applications: []lag.Application{{Name: "declared"}}}
	labels.of("first", view)
	for n := range 10 * maxApplications {
		labels.of(some("aeinorst", 8)+strings.Repeat("s", n/2), view)
	}
	if len(labels.used) != maxApplications {
		t.Errorf("%d labels, want %d", len(labels.used), maxApplications)
	}
	for name, want := range map[string]string{"first": "first", "declared": "declared", "new": otherApplication} {
		if got := labels.of(name, view); got != want {
			t.Errorf("%s has the label %s, want %s", name, got, want)
		}
	}
	view.Ended = view.Ended.Add(labelRetention + time.Second)
	labels.expire(view.Ended)
	if len(labels.families) > 0 || labels.of("new", view) != "new" {
		t.Errorf("the expired names still count: %v", labels.families)
	}
}
