// Package chart renders the charts with Helm, in every mode and with every value.
// Kubernetes' own validation code (see judge) checks the manifests, and the exporter
// checks the configuration. It is a separate module, so that building the exporter
// does not download Kubernetes.
package chart

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"sigs.k8s.io/yaml"
)

const charts = "../../../deploy/helm"

// The charts that can be rendered, below the folder of charts.
const (
	standalone = "lso-exporter"
	consumer   = "examples/consumer"
	library    = "lso-exporter-sidecar"
	// application is the chart consumer without its sidecar values.
	application = "application"
)

// binaries is the directory of the programs that the tests build.
var binaries string

func TestMain(m *testing.M) {
	var err error
	if binaries, err = os.MkdirTemp("", "lso-exporter-chart-"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(binaries)
	m.Run()
}

func compile(module, main string) string {
	path := filepath.Join(binaries, filepath.Base(main))
	if output, err := exec.Command("go", "build", "-C", module, "-o", path, main).CombinedOutput(); err != nil {
		panic(fmt.Sprintf("build %s: %v\n%s", main, err, output))
	}
	return path
}

var exporterBinary = sync.OnceValue(func() string { return compile("../../..", "./cmd/lso-exporter") })

// helmBinary prefers an installed Helm, which saves minutes of compiling.
var helmBinary = sync.OnceValue(func() string {
	if path, err := exec.LookPath("helm"); err == nil {
		return path
	}
	return compile("apiserver", "helm.sh/helm/v3/cmd/helm")
})

func writeFile(t *testing.T, path, content string) string {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

// stage copies a chart and its dependency into dir.
func stage(t *testing.T, name, dir string) string {
	t.Helper()
	if name == application {
		writeFile(t, filepath.Join(stage(t, consumer, dir), "values.yaml"), "{image: registry.example/consumer:1.0.0, replicas: 3}")
		return dir
	}
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(charts, name))); err != nil {
		t.Fatal(err)
	}
	if name == consumer {
		stage(t, library, filepath.Join(dir, "charts", library))
	}
	return dir
}

// runHelm runs a command on a chart directory. Later values override earlier ones.
func runHelm(t *testing.T, command, dir string, values ...string) (string, error) {
	t.Helper()
	arguments := append(strings.Fields(command), "kafka-watch", dir, "--namespace=monitoring")
	for _, text := range values {
		arguments = append(arguments, "--values", writeFile(t, filepath.Join(t.TempDir(), "values.yaml"), text))
	}
	output, err := exec.Command(helmBinary(), arguments...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = errors.New(string(exit.Stderr))
	}
	return string(output), err
}

// render returns the output of "helm template", by template file.
func render(t *testing.T, name, kubernetes string, values ...string) (map[string]string, error) {
	t.Helper()
	output, err := runHelm(t, "template --kube-version="+kubernetes, stage(t, name, t.TempDir()), values...)
	files := map[string]string{}
	for _, document := range strings.Split(output, "---\n# Source: ")[1:] {
		file, content, _ := strings.Cut(document, "\n")
		files[file] += "\n---\n" + content
	}
	return files, err
}

// renderNotes wraps NOTES.txt in a manifest, because "helm template" omits it.
func renderNotes(t *testing.T, values ...string) string {
	t.Helper()
	dir := stage(t, standalone, t.TempDir())
	writeFile(t, filepath.Join(dir, "templates/notes.yaml"), `notes: {{ include (print .Template.BasePath "/NOTES.txt") . | toJson }}`)
	output, err := runHelm(t, "template --kube-version=1.37.3 --show-only=templates/notes.yaml", dir, values...)
	if err != nil {
		t.Fatal(err)
	}
	return parseYAML(t, output).text("notes")
}

func parseYAML(t *testing.T, text string) (o object) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &o); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return o
}

// mustRender is like render, but requires success.
func mustRender(t *testing.T, name, kubernetes string, values ...string) map[string]string {
	t.Helper()
	files, err := render(t, name, kubernetes, values...)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// manifests joins the rendered files.
func manifests(files map[string]string) string {
	var b strings.Builder
	for _, file := range slices.Sorted(maps.Keys(files)) {
		b.WriteString(files[file] + "\n")
	}
	return b.String()
}

// An object is a document of manifests.
type object map[string]any

// objects returns every document, by kind/name.
func objects(t *testing.T, text string) map[string]object {
	t.Helper()
	all := make(map[string]object)
	for document := range strings.SplitSeq("\n"+text, "\n---\n") {
		var o object
		if err := yaml.UnmarshalStrict([]byte(document), &o); err != nil {
			t.Fatalf("%v\n%s", err, document)
		}
		if o != nil {
			all[o.text("kind")+"/"+o.text("metadata", "name")] = o
		}
	}
	return all
}

// at returns the value at a path of keys and list indexes, or nil.
func (o object) at(path ...any) any {
	var here any = map[string]any(o)
	for _, part := range path {
		switch p := part.(type) {
		case string:
			m, _ := here.(map[string]any)
			here = m[p]
		case int:
			list, _ := here.([]any)
			if p >= len(list) {
				return nil
			}
			here = list[p]
		}
	}
	return here
}

// text returns the string at a path.
func (o object) text(path ...any) string {
	s, _ := o.at(path...).(string)
	return s
}
