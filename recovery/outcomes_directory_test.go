//go:build unix

package recovery_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

const (
	undeliveredPage  = "KafkaTransactionUndelivered"
	unreadableTicket = "KafkaTransactionProofUnreadable"
	unsavedTicket    = "KafkaTransactionProofUnsaved"
)

// mustHaveDue waits a minute, requires exactly some due alerts on records and proof, and returns them.
func mustHaveDue(e *harness.Site, want ...string) []diagnose.Alert {
	e.T.Helper()
	time.Sleep(time.Minute)
	due := slices.DeleteFunc(e.Alerts(""), func(a diagnose.Alert) bool { return !a.Due() || !strings.HasPrefix(a.Name, "KafkaTransaction") })
	if !slices.EqualFunc(due, want, func(a diagnose.Alert, name string) bool { return a.Name == name }) {
		e.T.Fatalf("got the alerts %+v, want %q", due, want)
	}
	return due
}

// leaveProof stops an exporter that pages for undelivered records, and returns its file in "proofs".
func leaveProof(s *harness.Site) (path string, content []byte) {
	first := exporterOf(s.T, s.Cluster, "proofs")
	loseUnder(s, first)
	first.Stop()
	files, err := filepath.Glob("proofs/*.proof.json")
	s.Must(err)
	content, err = os.ReadFile(files[0])
	s.Must(err)
	compactStateLog(s)
	time.Sleep(time.Hour)
	return files[0], content
}

func TestUnreadableProofIsReportedUntilItIsRestored(t *testing.T) {
	write := func(path string, content []byte) error { return os.WriteFile(path, content, 0o600) }
	for reason, damage := range map[string]func(path string, content []byte) error{
		"is truncated": func(path string, content []byte) error { return write(path, content[:len(content)/2]) },
		"is empty":     func(path string, _ []byte) error { return write(path, nil) },
		"has version 3": func(path string, content []byte) error {
			return write(path, bytes.Replace(content, []byte(`"proof_version":2`), []byte(`"proof_version":3`), 1))
		},
		"cannot be opened":   func(path string, _ []byte) error { return os.Symlink(filepath.Base(path), path) }, // also by root
		"not a regular file": func(path string, _ []byte) error { return syscall.Mkfifo(path, 0o600) },
		"move it out":        func(path string, _ []byte) error { return os.Mkdir(path, 0o700) },
	} {
		t.Run(reason, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewOrders(t)
				path, content := leaveProof(s)
				s.Must(errors.Join(os.Remove(path), damage(path, content)))

				e := exporterOf(t, s.Cluster, "proofs")
				time.Sleep(20 * time.Minute)
				ticket := mustHaveDue(e, unreadableTicket)[0]
				if !strings.Contains(ticket.Detail, path) || !strings.Contains(ticket.Detail, reason) || ticket.Severity != "warning" {
					t.Errorf("the ticket is %+v", ticket)
				}
				if n := e.Logged("cannot read the proof in \"" + path); n != 1 {
					t.Errorf("%d warnings, want 1", n)
				}
				for _, source := range []string{"--exporter " + e.URL, "--transactions.proof-directory proofs", "--proof proofs --topic orders"} {
					s.Command(1, "diagnose "+source, "cannot read some of its proof", path, "--range=orders:0:0")
				}
				s.MustLack(s.Command(1, "repair --all --proof proofs", path), "Nothing to repair")

				s.Must(errors.Join(os.Remove(path), write(path, content)))
				mustHaveDue(e, undeliveredPage)
			})
		})
	}
}

func TestUnreadableProofConcernsItsTopicUntilItIsRemoved(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.Create("other", []int32{1})
		path, _ := leaveProof(s)
		s.Must(os.Truncate(path, 10))
		e := exporterOf(t, s.Cluster, "proofs")
		mustHaveDue(e, unreadableTicket)
		e.MustServe("/", "cannot read some of its proof")
		time.Sleep(time.Minute) // a new exporter calls nothing healthy
		s.Command(0, "diagnose --topic other --exporter "+e.URL)
		s.Command(0, "repair --topic other --proof proofs")

		s.Must(os.Rename(path, "proofs/a\x1b[2J\n.proof.json"))
		mustHaveDue(e, unreadableTicket)
		s.Command(1, "diagnose --topic other --exporter "+e.URL, `"proofs/a\x1b[2J\n.proof.json"`)

		s.Must(os.RemoveAll("proofs"))
		mustHaveDue(e)
		s.Command(0, "diagnose --exporter "+e.URL)
	})
}

func TestProofCountsUnderAnyNameAndFromAnyTime(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		_, content := leaveProof(s)
		e := exporterOf(t, s.Cluster, "other")
		mustHaveDue(e)
		s.Must(os.WriteFile("other/copy.proof.json", content, 0o600))
		mustHaveDue(e, undeliveredPage)
	})
}

func TestUnsavedProofIsReportedAndSavedLater(t *testing.T) {
	for name, then := range map[string]func(*harness.Site){
		"at shutdown":   func(*harness.Site) {},
		"while running": func(e *harness.Site) { mustHaveDue(e, undeliveredPage) },
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewOrders(t)
				s.Must(os.WriteFile("volume", nil, 0o600))
				first := exporterOf(t, s.Cluster, "volume/proofs")
				mustHaveDue(first)
				for _, source := range []string{"--exporter " + first.URL, "--transactions.proof-directory volume/proofs"} {
					s.Command(1, "diagnose --setup "+source, `not after a restart; the proof directory "volume/proofs" is not writable`)
				}
				loseUnder(s, first)
				if ticket := mustHaveDue(first, undeliveredPage, unsavedTicket)[1]; !strings.Contains(ticket.Detail, `1 proof to "volume/proofs"`) {
					t.Errorf("the ticket is %+v", ticket)
				}
				s.Must(os.Remove("volume"))
				then(first)
				first.Stop()
				compactStateLog(s)
				mustHaveDue(exporterOf(t, s.Cluster, "volume/proofs"), undeliveredPage)
			})
		})
	}
}

func TestAReloadTakesTheProofToItsNewDirectory(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		leaveProof(s)
		old, err := filepath.Abs("proofs")
		s.Must(errors.Join(err, s.Cluster.Stop(2))) // so no audit loads the proof
		e := harness.NewReloading(t, s.Cluster, harness.ReloadBase+"transactions: {proof_directory: "+old+"}")
		e.Reload(harness.ReloadBase+"transactions: {proof_directory: new}", harness.Reloaded)
		e.Stop()
		s.Must(s.Cluster.Start(2))
		mustHaveDue(exporterOf(t, s.Cluster, "new"), undeliveredPage)
	})
}

func TestAnExporterRemovesWhatAKilledOneHasLeft(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		const left = "proofs/.incomplete-123"
		s := harness.NewOrders(t)
		s.Must(errors.Join(os.Mkdir("proofs", 0o700), os.WriteFile(left, nil, 0o600), os.Chtimes(left, time.Now(), time.Now())))
		mustHaveDue(exporterOf(t, s.Cluster, "proofs"))
		_, err := os.Stat(left)
		s.Must(err)
		time.Sleep(time.Hour)
		if _, err := os.Stat(left); err == nil {
			t.Error("the file remains")
		}
	})
}
