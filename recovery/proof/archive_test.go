package proof

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// proofAt returns a proof without evidence, and its encoding.
func proofAt(t *testing.T, start int64) (*Proof, []byte) {
	p := &Proof{ClusterID: "c", Key: Key{Topic: "my-2-orders", Partition: 3, ProducerID: 7, StartOffset: start}}
	encoded, err := p.Encode()
	must(t, err)
	return p, encoded
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// put writes a file of some age.
func put(t *testing.T, a *Archive, name string, content []byte, age time.Duration) {
	modified := time.Now().Add(-age)
	must(t, os.WriteFile(a.path(name), content, 0o600), os.Chtimes(a.path(name), modified, modified))
}

func mustHave(t *testing.T, a *Archive, want ...string) {
	t.Helper()
	entries, err := os.ReadDir(string(a.Directory))
	must(t, err)
	slices.Sort(want)
	if !slices.EqualFunc(entries, want, func(e os.DirEntry, name string) bool { return e.Name() == name }) {
		t.Errorf("the directory has %v, want %q", entries, want)
	}
}

func TestPruneKeepsTheNewestTheNeededAndTheUnreadable(t *testing.T) {
	a := NewArchive(Directory(t.TempDir()))
	var names []string // settled, newest, needed and old
	for start := range int64(4) {
		p, encoded := proofAt(t, start)
		put(t, a, p.FileName(), encoded, time.Duration(start)*time.Hour)
		names, a.maxBytes = append(names, p.FileName()), int64(len(encoded))
	}
	put(t, a, "large"+suffix, make([]byte, 2*a.maxBytes), 0)
	put(t, a, "cut"+suffix, []byte("{"), 24*time.Hour)
	must(t, a.Settle(names[0]), a.Prune(map[string]bool{names[2]: true}))
	mustHave(t, a, names[1], names[2], "large"+suffix, "cut"+suffix)
}

func TestAnUnreadableFileIsNeitherReplacedNorSettled(t *testing.T) {
	a := NewArchive(Directory(t.TempDir()))
	p, encoded := proofAt(t, 5)
	const later = `{"proof_version":3}`
	put(t, a, p.FileName(), []byte(later), 0)
	must(t, a.Write(p.FileName(), encoded), a.Write(p.FileName(), encoded))

	next := NewArchive(a.Directory)
	found, kept := next.Scan(), Set{}
	next.AddTo(&kept, p.FileName())
	if len(found.New) != 1 || len(found.Unreadable) != 1 || len(kept.Of(p.Key)) != 1 {
		t.Fatalf("the next exporter finds %+v and %+v", found, kept)
	}
	if h := found.Unreadable[0].Hang; h.Topic != p.Topic || h.Partition != 3 || h.Start != 5 || h.ProducerID != 7 {
		t.Errorf("the name shows %+v", h)
	}
	must(t, next.Settle(p.FileName()))
	beside := strings.TrimSuffix(p.FileName(), suffix) + besideSuffix
	mustHave(t, a, p.FileName(), beside, beside+settledSuffix)
	if content, _ := os.ReadFile(a.path(p.FileName())); string(content) != later {
		t.Errorf("the file has become %s", content)
	}
}

func TestNoResultDependsOnASettledFileOrOnAttributes(t *testing.T) {
	a := NewArchive(Directory(t.TempDir()))
	for _, name := range []string{"a" + suffix, "a" + suffix + settledSuffix, "._a" + suffix, "notes.txt"} {
		put(t, a, name, nil, 0)
	}
	var kept Set
	kept.ReadDirectory(a.Directory)
	if found := slices.Concat(a.Scan().Unreadable, kept.Unreadable()); len(found) > 0 {
		t.Errorf("got %+v", found)
	}
}

func TestScanRemovesOnlyStaleTemporaryFiles(t *testing.T) {
	a := NewArchive(Directory(t.TempDir()))
	stale, err := writeTemporary(string(a.Directory), nil)
	others := []string{".incomplete-", ".incomplete-notes", ".incomplete-1.txt", "a.incomplete-1", "b" + suffix + settledSuffix}
	for _, name := range append(others, filepath.Base(stale)) {
		put(t, a, name, nil, 2*staleAfter)
	}
	put(t, a, ".incomplete-2", nil, time.Minute) // another exporter is writing it
	must(t, err, os.Mkdir(a.path(".incomplete-3"), 0o700), os.Chtimes(a.path(".incomplete-3"), time.Unix(1, 0), time.Unix(1, 0)))
	a.Scan()
	mustHave(t, a, append(others, ".incomplete-2", ".incomplete-3")...)
}

func TestProbeLeavesNothing(t *testing.T) {
	a := NewArchive(Directory(t.TempDir()))
	put(t, a, "file", nil, 0)
	must(t, a.Probe(), Directory(a.path("missing/proofs")).Probe())
	if Directory(a.path("file/proofs")).Probe() == nil || Directory(a.path("file")).Probe() == nil {
		t.Error("a file passes as a directory")
	}
	mustHave(t, a, "file")
}
