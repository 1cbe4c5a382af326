package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
)

const versionFile = "internal/version/VERSION"

// The charts and manifests take their version from the binary's file, and the changelog has it.
func TestOneVersion(t *testing.T) {
	version := strings.TrimSpace(string(read(t, "../../"+versionFile)))
	const ofChart, ofImage = `(?m)^((?:appV|v)ersion: ).*`, `(image: ghcr.io/lso-exporter/lso-exporter:).*`
	for file, pattern := range map[string]string{
		"helm/lso-exporter/Chart.yaml": ofChart, "helm/lso-exporter-sidecar/Chart.yaml": ofChart,
		"sidecar/container.yaml": ofImage, "sidecar/component/patch.yaml": ofImage,
	} {
		file, line := "../../deploy/"+file, regexp.MustCompile(pattern)
		if !line.Match(read(t, file)) {
			t.Errorf("%s has no version", file)
		}
		golden.Check(t, file, line.ReplaceAll(read(t, file), []byte("${1}"+version)))
	}
	if newest := regexp.MustCompile(`(?m)^## .*`).Find(read(t, "../../CHANGELOG.md")); !strings.Contains(string(newest), version) {
		t.Errorf("the changelog begins with %q, not with %s", newest, version)
	}
}

const commitAll = "git add . && git -c user.name=test -c user.email=test@example.org commit --quiet --message change"

// repositoryWith returns a new folder with the version 1.2.3, the script that prints it, and some
// further executable files.
func repositoryWith(t *testing.T, files map[string][]byte) string {
	t.Helper()
	for _, tool := range []string{"bash", "git"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("not run: ", err)
		}
	}
	dir := t.TempDir()
	files[versionFile], files["deploy/release/version"] = []byte("1.2.3\n"), read(t, "../../deploy/release/version")
	for name, content := range files {
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestDifferentContentsGetDifferentTags(t *testing.T) {
	dir := repositoryWith(t, map[string][]byte{})
	const ofCommit, ofChanges = `^1\.2\.3-g[0-9a-f]{12}$`, `^1\.2\.3-g[0-9a-f]{12}-m[0-9a-f]{8}$`
	seen := make(map[string]bool)
	for _, step := range []struct{ change, want string }{
		{"git init --quiet && " + commitAll, ofCommit},
		{"echo a > new.go", ofChanges},
		{"echo b > new.go", ofChanges},
		{commitAll, ofCommit},
		{"git -c user.name=test -c user.email=test@example.org tag --message candidate v1.2.3-rc1", `^1\.2\.3-rc1$`},
		{"git tag v1.2.3", `^1\.2\.3$`},
		{"git tag v1.2.3-rc2; export RELEASE_TAG=v1.2.3-rc2", `^1\.2\.3-rc2$`},
		{"export RELEASE_TAG=v1.2.3-rc3", `^the checkout is not exactly the tag v1.2.3-rc3; .*\nrefused$`},
		{"echo c > new.go", ofChanges},
		{commitAll + " && git tag v1.3.0", `^the tag v1.3.0 is not the version 1.2.3 .*\nrefused$`},
	} {
		command := exec.Command("bash", "-ec", step.change+"; deploy/release/version || echo refused")
		command.Dir, command.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir}
		output, err := command.CombinedOutput()
		tag := strings.TrimSpace(string(output))
		if err != nil || seen[tag] || !regexp.MustCompile(step.want).MatchString(tag) {
			t.Fatalf("after %s: %q, %v; want a new match of %s", step.change, tag, err, step.want)
		}
		seen[tag] = true
	}
}
