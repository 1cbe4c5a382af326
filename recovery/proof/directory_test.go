package proof

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestPruneKeepsTheNewestAndTheNeeded(t *testing.T) {
	d := Directory(t.TempDir())
	for age, name := range []string{"newest", "needed", "old"} {
		path := filepath.Join(string(d), name+suffix)
		modified := time.Now().Add(-time.Duration(age) * time.Hour)
		for _, err := range []error{d.Write(name+suffix, nil), os.Truncate(path, maxDirectoryBytes), os.Chtimes(path, modified, modified)} {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := d.Settle("old" + suffix); err != nil {
		t.Fatal(err)
	}
	if err := d.Prune(func(name string) bool { return name == "needed"+suffix }); err != nil {
		t.Fatal(err)
	}
	entries, _ := os.ReadDir(string(d))
	if !slices.EqualFunc(entries, []string{"needed", "newest"}, func(e os.DirEntry, name string) bool { return e.Name() == name+suffix }) {
		t.Errorf("the directory has %v", entries)
	}
}

func TestPruneDeletesSettledProofsBeforeOlderOnes(t *testing.T) {
	d := Directory(t.TempDir())
	for age, name := range []string{"settled", "of-another-cluster"} {
		path := filepath.Join(string(d), name+suffix)
		modified := time.Now().Add(-time.Duration(age) * time.Hour)
		if err := errors.Join(d.Write(name+suffix, nil), os.Truncate(path, maxDirectoryBytes), os.Chtimes(path, modified, modified)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(d.Settle("settled"+suffix), d.Prune(func(string) bool { return false })); err != nil {
		t.Fatal(err)
	}
	if entries, _ := os.ReadDir(string(d)); len(entries) != 1 || entries[0].Name() != "of-another-cluster"+suffix {
		t.Errorf("the directory has %v", entries)
	}
}
