package mutants

import (
	"cmp"
	"flag"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	minutes = flag.Int("minutes", 0, "the time for trying mutants, apart from compiling and one run of the tests; 0 skips the test")
	only    = flag.String("only", "", "a regular expression for the names of the mutants to try")
)

// An area is code to mutate, and the packages whose tests must notice.
type area struct {
	name   string
	files  []string
	mutate func(file string) []mutant
	tested []string
}

// mutatedInLag matches the files of package lag that learn, that decide whether a group should run,
// and that attribute waits to outages.
var mutatedInLag = regexp.MustCompile(`^(application|arrivals|committed|ending|held|outage\w*|rhythm|standing|successor|turn)\.go$`)

// find returns the paths in the repository that match the patterns, except for test files.
func find(patterns ...string) (paths []string) {
	for _, pattern := range patterns {
		paths = append(paths, must(filepath.Glob(filepath.Join(must(filepath.Abs("../..")), pattern)))...)
	}
	return slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") })
}

func areas() (all []area) {
	for _, parent := range []string{"internal/judge", "internal/lag"} {
		for _, dir := range find(parent + "/*") {
			name := filepath.Base(dir)
			all = append(all, area{name, find(filepath.Join(parent, name, "*.go")), replacedOperators, []string{dir}})
		}
	}
	inLag := slices.DeleteFunc(find("lag/*.go"), func(file string) bool { return !mutatedInLag.MatchString(filepath.Base(file)) })
	// Most of recovery is tested through its commands.
	recoveryTests := find("cmd/lso-exporter", "test/e2e/outcomes", "internal/recovery/re*", "internal/recovery/evidence", "internal/recovery/ledger", "internal/recovery/backup", "internal/recovery/proof", "internal/recovery/logread")
	return append(all,
		area{"lag", inLag, replacedOperators, find("lag")},
		area{"recovery", find("internal/recovery/*/*.go"), droppedConditions, recoveryTests})
}

// A candidate is a mutant that no test has killed yet.
type candidate struct {
	name string
	// left are the trials that reach the mutant and have not run yet, the quickest first.
	left  []trial
	spent time.Duration
}

// cost is the time that the mutant will have taken after its next trial.
func (c *candidate) cost() time.Duration { return c.spent + c.left[0].took }

// candidatesOf compiles an area's mutants into binaries, and finds the tests that reach each.
func candidatesOf(t *testing.T, a area) (candidates []*candidate) {
	var mutants []mutant
	for _, file := range a.files {
		mutants = append(mutants, a.mutate(file)...)
	}
	selected := regexp.MustCompile(*only)
	mutants = slices.DeleteFunc(mutants, func(m mutant) bool { return !selected.MatchString(m.name) })
	if len(mutants) == 0 {
		return nil
	}
	var trials []trial
	for _, dir := range a.tested {
		if len(must(filepath.Glob(dir+"/*_test.go"))) == 0 {
			continue
		}
		binary := filepath.Join(t.TempDir(), "tests")
		mutants = build(t, dir, binary, mutants)
		trials = append(trials, trialsOf(t, dir, binary)...)
	}
	slices.SortFunc(trials, func(a, b trial) int { return cmp.Compare(a.took, b.took) })
	for _, m := range mutants {
		reaching := slices.DeleteFunc(slices.Clone(trials), func(r trial) bool { return !strings.Contains(r.reached, m.name+"\n") })
		candidates = append(candidates, &candidate{name: m.name, left: reaching})
	}
	t.Logf("%s has %d mutants", a.name, len(mutants))
	return candidates
}

// TestMutants lists the mutants that survive. It fails only if a test fails without a mutant.
func TestMutants(t *testing.T) {
	if *minutes == 0 {
		t.Skip("not run: use make mutants")
	}
	var alive []*candidate
	for _, a := range areas() {
		alive = append(alive, candidatesOf(t, a)...)
	}
	total, killed := len(alive), 0
	// The cheapest trial always runs next, so that one mutant with slow tests cannot use up the time.
	for deadline := time.Now().Add(time.Duration(*minutes) * time.Minute); ; {
		alive = withoutSurvivors(t, alive)
		if len(alive) == 0 || time.Now().After(deadline) {
			break
		}
		next := slices.MinFunc(alive, func(a, b *candidate) int { return cmp.Compare(a.cost(), b.cost()) })
		if next.left[0].passes("MUTANT=" + next.name) {
			next.spent = next.cost()
			next.left = next.left[1:]
			continue
		}
		killed++
		alive = slices.DeleteFunc(alive, func(c *candidate) bool { return c == next })
	}
	for _, c := range alive {
		t.Logf("undecided, with %d tests left: %s", len(c.left), c.name)
	}
	t.Logf("%d mutants: %d killed, %d survived, %d undecided when the time ended", total, killed, total-killed-len(alive), len(alive))
}

// withoutSurvivors logs and removes the mutants that have passed all their trials.
func withoutSurvivors(t *testing.T, alive []*candidate) (undecided []*candidate) {
	for _, c := range alive {
		switch {
		case len(c.left) > 0:
			undecided = append(undecided, c)
		case c.spent == 0:
			t.Log("survived, because no test reaches it:", c.name)
		default:
			t.Log("survived:", c.name)
		}
	}
	return undecided
}
