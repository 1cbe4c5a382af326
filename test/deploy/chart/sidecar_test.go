package chart

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The exporter prints the scope that the chart's configuration gives it in a pod.
func TestSidecarScope(t *testing.T) {
	setting := regexp.MustCompile(`(?m)^  (kind|host|pod|client_id|transactional_ids): "(.+)"$`)
	for scope, want := range map[string]string{
		`{kind: auto}`:                                     "kind=auto host=10.0.0.1 pod=app-0",
		`{transactional_ids: a}`:                           "kind=auto host=10.0.0.1 pod=app-0 transactional_ids=a",
		`{kind: assigned}`:                                 "kind=assigned host=10.0.0.1",
		`{host: "${POD_IP}"}`:                              "kind=assigned host=${POD_IP}",
		`{client_id: a}`:                                   "kind=assigned host=10.0.0.1 client_id=a",
		`{host: "", client_id: a}`:                         "kind=assigned client_id=a",
		`{host: null, client_id: a}`:                       "kind=assigned client_id=a",
		`{kind: all}`:                                      "kind=all",
		`{kind: all, host: ""}`:                            "kind=all",
		`{kind: null, host: null}`:                         "kind=all",
		`{kind: transactional-id, transactional_ids: a.*}`: "kind=transactional-id transactional_ids=a.*",
	} {
		config := only(t, mustRender(t, application, "1.37.3", minimalSidecar, library+": {config: {scope: "+scope+"}}"), "ConfigMap").text("data", "lso-exporter.yml")
		command := exec.Command(exporterBinary(), "config", "print", "--config.file", writeFile(t, filepath.Join(t.TempDir(), "config.yml"), config))
		command.Env = []string{"POD_IP=10.0.0.1", "POD_NAME=app-0"}
		output, err := command.CombinedOutput()
		_, section, _ := strings.Cut(string(output), "\nscope:\n")
		var got []string
		for _, match := range setting.FindAllStringSubmatch(section, -1) {
			got = append(got, match[1]+"="+match[2])
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s (%v)", scope, got, want, err)
		}
	}
}

// The library chart and the plain container, which test/deploy compares with the kustomize
// component, differ only in how they receive settings.
func TestSidecarFormsAreEqual(t *testing.T) {
	deployment := only(t, mustRender(t, application, "1.37.3", library+`: {bootstrapServer: "a:1"}`), "Deployment")
	chart := object(deployment.at("spec", "template", "spec", "initContainers", 0).(map[string]any))
	plain := parseYAML(t, "containers:\n"+read(t, "../../../deploy/sidecar/container.yaml"))
	for _, path := range [][]any{{"name"}, {"image"}, {"args", 0}, {"args", 1}, {"ports"}, {"resources"}, {"securityContext"}} {
		if a, b := chart.at(path...), plain.at(append([]any{"containers", 0}, path...)...); a == nil || !reflect.DeepEqual(a, b) {
			t.Errorf("%v: the chart has %v, the plain container %v", path, a, b)
		}
	}
	for _, variable := range plain.at("containers", 0, "env").([]any) {
		if !slices.ContainsFunc(chart.at("env").([]any), func(v any) bool { return reflect.DeepEqual(v, variable) }) {
			t.Errorf("the chart lacks the variable %v", variable)
		}
	}
}

func TestNullRemovesAnOptionalValue(t *testing.T) {
	for _, key := range []string{"secrets", "commandConfig", "config", "env", "podMonitor", "resources", "volumeMounts"} {
		if _, err := render(t, application, "1.37.3", library+`: {bootstrapServer: "a:1", `+key+": null}"); err != nil {
			t.Errorf("%s: %v", key, err)
		}
	}
}

// injected renders a chart with one template.
func injected(t *testing.T, template string, values ...string) (string, error) {
	dir := stage(t, application, t.TempDir())
	writeFile(t, filepath.Join(dir, "templates/deployment.yaml"), template)
	return runHelm(t, "template --kube-version=1.37.3", dir, append([]string{minimalSidecar}, values...)...)
}

func TestInject(t *testing.T) {
	wrap := func(text string) string {
		return `{{ define "app" }}` + text + `{{ end }}{{ include "lso-exporter-sidecar.inject" (list . "app") }}`
	}
	const service = "\napiVersion: v1\nkind: Service\nmetadata: {name: a}\n"
	text, err := injected(t, wrap(service+`--- # second
apiVersion: batch/v1
kind: CronJob
metadata: {name: a}
spec: {jobTemplate: {spec: {template: {spec: {securityContext: {runAsUser: 1000660000}, initContainers: [{name: own}], containers: [{name: a}]}}}}}
`))
	if err != nil {
		t.Fatal(err)
	}
	all := objects(t, text)
	pod := object(all["CronJob/a"].at("spec", "jobTemplate", "spec", "template", "spec").(map[string]any))
	if len(all) != 3 || pod.text("initContainers", 0, "name") != "own" || pod.text("initContainers", 1, "name") != "lso-exporter" || !strings.Contains(text, "runAsUser: 1000660000") {
		t.Errorf("%s", text)
	}
	for template, want := range map[string]string{service: "has no pod template", "\na: b: c": "is not valid YAML"} {
		if _, err := injected(t, wrap(template)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v", template, err)
		}
	}
}

// A chart that includes the parts itself gets what inject gives.
func TestPartsEqualInject(t *testing.T) {
	const values = `{global: {imagePullSecrets: [shared]}, lso-exporter-sidecar: {scratchVolume: true}}`
	parts, err := injected(t, `apiVersion: apps/v1
kind: Deployment
metadata: {name: a}
spec:
  template:
    metadata:
      labels:
        {{- include "lso-exporter-sidecar.podLabels" . | nindent 8 }}
      annotations:
        {{- include "lso-exporter-sidecar.podAnnotations" . | nindent 8 }}
    spec:
      imagePullSecrets:
        {{- include "lso-exporter-sidecar.imagePullSecrets" . | nindent 8 }}
      initContainers:
        {{- include "lso-exporter-sidecar.initContainers" . | nindent 8 }}
      containers:
        - name: a
        {{- include "lso-exporter-sidecar.containers" . | nindent 8 }}
      volumes:
        {{- include "lso-exporter-sidecar.volumes" . | nindent 8 }}
---
{{ include "lso-exporter-sidecar.objects" . }}`, values)
	whole, wholeErr := injected(t, `{{ define "app" }}{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {template: {spec: {containers: [{name: a}]}}}}
{{ end }}{{ include "lso-exporter-sidecar.inject" (list . "app") }}`, values)
	if err != nil || wholeErr != nil || !reflect.DeepEqual(objects(t, parts), objects(t, whole)) {
		t.Errorf("%v, %v\nparts:\n%s\ninject:\n%s", err, wholeErr, parts, whole)
	}
}

func TestScratchVolume(t *testing.T) {
	for values, want := range map[string]struct{ mounts, volumes int }{
		`{scratchVolume: true}`:  {1, 1},
		`{scratchVolume: false}`: {0, 0},
		`{scratchVolume: true, volumeMounts: [{name: own, mountPath: /tmp}]}`: {1, 0},
	} {
		for _, files := range []map[string]string{
			mustRender(t, standalone, "1.37.3", minimal, "volumes: [{name: own, configMap: {name: own}}]", values),
			mustRender(t, application, "1.37.3", minimalSidecar, library+": "+values),
		} {
			text := manifests(files)
			evictable := strings.Count(text, "safe-to-evict-local-volumes: scratch-lso-exporter")
			if strings.Count(text, "mountPath: /tmp") != want.mounts || strings.Count(text, "emptyDir: {}") != want.volumes || evictable != want.volumes {
				t.Errorf("%s: want %+v in\n%s", values, want, text)
			}
		}
	}
}

func TestOnlyTheStandaloneChartHasAScratchVolumeByDefault(t *testing.T) {
	alone := manifests(mustRender(t, standalone, "1.37.3", minimal))
	beside := manifests(mustRender(t, application, "1.37.3", minimalSidecar))
	for _, text := range []string{"emptyDir", "safe-to-evict"} {
		if !strings.Contains(alone, text) || strings.Contains(beside, text) {
			t.Errorf("want %s only in the first of\n%s\n%s", text, alone, beside)
		}
	}
}

func TestGlobalPullSecretsFollowThePodsOwn(t *testing.T) {
	const global = `global: {imagePullSecrets: [plain, {name: named}, own]}`
	text, err := injected(t, `{{ define "app" }}{apiVersion: apps/v1, kind: Deployment, metadata: {name: a},
  spec: {template: {spec: {imagePullSecrets: [{name: own}], containers: [{name: a}]}}}}
{{ end }}{{ include "lso-exporter-sidecar.inject" (list . "app") }}`, global)
	if err != nil {
		t.Fatal(err)
	}
	alone := only(t, mustRender(t, standalone, "1.37.3", minimal, global, `image: {pullSecrets: [own]}`), "Deployment")
	for _, deployment := range []object{alone, objects(t, text)["Deployment/a"]} {
		if got := fmt.Sprint(deployment.at("spec", "template", "spec", "imagePullSecrets")); got != "[map[name:own] map[name:plain] map[name:named]]" {
			t.Errorf("%s has %s", deployment.text("metadata", "name"), got)
		}
	}
}
