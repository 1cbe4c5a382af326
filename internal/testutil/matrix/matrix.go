// Package matrix keeps "make test" quick. A test with many seeds or combinations runs a sample
// of them by default, and all of them with LSO_FULL=1, which .ci/run sets.
//
// The sample is the same in every run, so that a failure can be repeated.
package matrix

import (
	"os"
	"testing"
)

// Full reports whether tests run all their cases. LSO_LONG implies that.
func Full() bool { return os.Getenv("LSO_FULL") != "" || os.Getenv("LSO_LONG") != "" }

// Choose returns full in a full run, and sample otherwise. It suits a number of seeds, a size or a
// list of variants.
func Choose[T any](sample, full T) T {
	if Full() {
		return full
	}
	return sample
}

// Sample returns all cases in a full run, and otherwise every nth, starting with the first. For
// combinations, choose an n that shares no factor with the size of any dimension, so that each varies.
func Sample[S ~[]E, E any](cases S, n int) S {
	var chosen S
	for i := 0; i < len(cases); i += Choose(n, 1) {
		chosen = append(chosen, cases[i])
	}
	return chosen
}

// SkipUnlessFull skips a case that is not part of the sample, or whose input must be large.
func SkipUnlessFull(t testing.TB) {
	t.Helper()
	if !Full() {
		t.Skip("not run: set LSO_FULL=1 to run every case")
	}
}
