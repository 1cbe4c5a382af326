package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// GoReleaser refuses a commit without a tag, unless it builds a snapshot.
func TestOnlyATagIsBuiltAsARelease(t *testing.T) {
	dir := repositoryWith(t, map[string][]byte{
		"deploy/release/build":     read(t, "../../deploy/release/build"),
		"deploy/release/addresses": nil,
		"deploy/release/notices":   []byte("#!/bin/sh\n"),
		"deploy/release/stage":     []byte("#!/bin/sh\n"),
		".gitignore":               []byte("dist\n"),
		"tools/goreleaser":         []byte("#!/bin/sh\necho \"$*\"\nexit 1\n"), // the script ends here
		"tools/syft":               nil,
		"tools/helm":               nil,
		"tools/sha256sum":          nil,
	})
	for _, step := range []struct{ change, want string }{
		{"git init --quiet && " + commitAll, "release --clean --snapshot"},
		{"git tag v1.2.3", "release --clean --skip=publish"},
	} {
		command := exec.Command("bash", "-ec", step.change+"; deploy/release/build || true")
		command.Dir, command.Env = dir, []string{"PATH=" + filepath.Join(dir, "tools") + ":" + os.Getenv("PATH"), "HOME=" + dir}
		if output, err := command.CombinedOutput(); err != nil || strings.TrimSpace(string(output)) != step.want {
			t.Errorf("after %s: %q, %v; want goreleaser %s", step.change, output, err, step.want)
		}
	}
}
