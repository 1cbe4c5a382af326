package advice

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The stand-in for kubectl prints $SENT as the backup, and verifies one by comparing it with $WHOLE.
const kubectl = `kubectl() { case "$*" in *--verify*) test "$(cat)" = "$WHOLE";; *) printf %s "$SENT"; return $STATUS;; esac; }; `

func TestASaveSucceedsOnlyWithAWholeBackupAndCanBeRepeated(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("not run: needs a POSIX shell")
	}
	const (
		file  = "open-0-0-0.jsonl"
		first = `{"type":"end","records":5,"more":true}` + "\n"
		whole = first + `{"type":"end","records":12}`
	)
	for name, command := range map[string]string{
		"report": Commands{Container: &Container{Namespace: "shop", Name: "lso", Target: "pod"}}.Save(Transaction{Topic: "orders"}),
		"plan":   IntoNewFile("kubectl", HasEndLine, file),
	} {
		dir := t.TempDir()
		for _, attempt := range []struct {
			name, sent, status string
			succeeds           bool
			want               string
		}{
			{"failed login", "", "1", false, ""},
			{"full disk", "", "0", false, ""},
			{"cut in a line", whole[:len(whole)-2], "0", false, ""},
			{"cut after a transaction", first, "0", false, ""},
			{"unread partition", whole, "1", false, ""},
			{"success", whole, "0", true, whole},
			{"existing backup", first + whole, "0", false, whole},
		} {
			shell := exec.Command("sh", "-c", kubectl+command)
			shell.Dir = dir
			shell.Env = append(os.Environ(), "WHOLE="+whole, "SENT="+attempt.sent, "STATUS="+attempt.status)
			output, err := shell.CombinedOutput()
			saved, _ := os.ReadFile(filepath.Join(dir, file))
			warned := strings.Contains(string(output), "NOT SAVED")
			if (err == nil) != attempt.succeeds || warned == attempt.succeeds || string(saved) != attempt.want {
				t.Errorf("%s, %s: error %v, output %q, file %q", name, attempt.name, err, output, saved)
			}
		}
		if info, err := os.Stat(filepath.Join(dir, file)); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: the backup is not private: %v, %v", name, info, err)
		}
	}
}
