package chart

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestWithoutAnExporter(t *testing.T) {
	const extras = `{dashboard: {enabled: true}, monitor: {kind: ServiceMonitor}, rules: {alertLabels: {owner: streams}}}`
	text := manifests(mustRender(t, standalone, "1.37.3", rulesOnly, extras))
	if got := strings.ReplaceAll(fmt.Sprint(slices.Sorted(maps.Keys(objects(t, text)))), "/kafka-watch-lso-exporter", ""); got != "[ConfigMap-dashboard ConfigMap-dashboard-groups ConfigMap-dashboard-health ConfigMap-dashboard-transactions PrometheusRule]" {
		t.Errorf("rules and dashboard only: %s", got)
	}
	if alerts, labeled := strings.Count(text, "- alert: "), strings.Count(text, "owner: streams"); alerts == 0 || labeled != alerts {
		t.Errorf("%d labels on %d alerts", labeled, alerts)
	}
	if files := mustRender(t, standalone, "1.37.3", extras, `{enabled: false, rules: {enabled: true}}`); len(files) > 0 {
		t.Errorf("disabled: %v", files)
	}
	for _, values := range []string{`replicas: 0`, `instances: {a: {replicas: 0}}`} {
		if got := only(t, mustRender(t, standalone, "1.37.3", minimal, values), "Deployment").at("spec", "replicas"); got != 0.0 {
			t.Errorf("%s: %v replicas", values, got)
		}
	}
}

func TestMemoryLimitReachesGo(t *testing.T) {
	for values, want := range map[string]string{
		`{}`:                                        "map[name:GOMEMLIMIT value:217MiB] ",
		`resources: {limits: {memory: 1.5Gi}}`:      "map[name:GOMEMLIMIT value:1305MiB] ",
		`resources: {limits: {memory: 500M}}`:       "map[name:GOMEMLIMIT value:405MiB] ",
		`resources: {limits: {memory: 1073741824}}`: "map[name:GOMEMLIMIT value:870MiB] ",
		`env: [{name: GOMEMLIMIT, value: 1GiB}]`:    "map[name:GOMEMLIMIT value:1GiB] ",
		`resources: null`:                           "",
	} {
		d := only(t, mustRender(t, standalone, "1.37.3", minimal, values), "Deployment")
		if got := fmt.Sprint(d.at("spec", "template", "spec", "containers", 0, "env")); got != "["+want+commonVariables+" map[name:POD_WORKLOAD value:deployment/"+d.text("metadata", "name")+"] "+stateVariable+"]" {
			t.Errorf("%s: %s", values, got)
		}
	}
}

func TestSidecarCredentialsFromASecret(t *testing.T) {
	d := only(t, mustRender(t, application, "1.37.3", minimalSidecar, library+`:
  env: [{name: USER, valueFrom: {secretKeyRef: {name: s, key: username}}}, {name: PW, valueFrom: {secretKeyRef: {name: s, key: password}}}]
  config: {kafka: {sasl: {mechanism: PLAIN, username: "${USER}", password: "${PW}"}}}`), "Deployment")
	if d.at("spec", "template", "spec", "initContainers", 0, "env", 1, "valueFrom", "secretKeyRef", "optional") != true {
		t.Error("a missing Secret would keep the pod from starting")
	}
}

// Each subchart's pods get their own configuration and PodMonitor.
func TestUmbrella(t *testing.T) {
	dir := t.TempDir()
	stage(t, consumer, filepath.Join(dir, "charts/consumer"))
	writeFile(t, filepath.Join(dir, "Chart.yaml"), "{apiVersion: v2, name: shop, version: 1.0.0, dependencies: [{name: consumer, version: '*', alias: a}, {name: consumer, version: '*', alias: b}]}")
	text, err := runHelm(t, "template --kube-version=1.37.3", dir, "a: {"+library+": {config: {cluster: a}}}", "b: {"+library+": {config: {cluster: b}}}")
	if err != nil {
		t.Fatal(err)
	}
	all, clusters := objects(t, text), map[string]string{}
	for document := range strings.SplitSeq(text, "\n---\n") {
		if o := parseYAML(t, document); o.text("kind") == "Deployment" {
			name, label := o.text("spec", "template", "spec", "volumes", 0, "configMap", "name"), o.text("spec", "template", "metadata", "labels", "lso-exporter/sidecar")
			if all["PodMonitor/"+name].text("spec", "selector", "matchLabels", "lso-exporter/sidecar") == label {
				clusters[label] = parseYAML(t, all["ConfigMap/"+name].text("data", "lso-exporter.yml")).text("cluster")
			}
		}
	}
	if fmt.Sprint(slices.Sorted(maps.Values(clusters))) != "[a b]" {
		t.Errorf("clusters by pod label: %v", clusters)
	}
}

// Two applications of one namespace share a parent, and each keeps its settings and credentials.
func TestKustomizeComponent(t *testing.T) {
	dir := t.TempDir()
	build := exec.Command("kubectl", "kustomize", dir)
	if build.Err != nil {
		t.Skip("not run: ", build.Err)
	}
	if err := os.CopyFS(dir, os.DirFS("../../../deploy/sidecar")); err != nil {
		t.Fatal(err)
	}
	other := strings.NewReplacer("consumer", "billing", ", podmonitor.yaml", "")
	for _, file := range []string{"kustomization.yaml", "deployment.yaml", "sidecar.yaml"} {
		writeFile(t, filepath.Join(dir, "other", file), other.Replace(read(t, filepath.Join(dir, "example", file))))
	}
	writeFile(t, filepath.Join(dir, "kustomization.yaml"), "{namespace: shop, resources: [example, other]}")
	output, err := build.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	for _, name := range []string{"consumer", "billing"} {
		pod := object(objects(t, string(output))["Deployment/"+name].at("spec", "template", "spec").(map[string]any))
		settings := fmt.Sprint(pod.at("initContainers", 0, "env"))
		if pod.text("containers", 0, "name") != name || pod.text("initContainers", 0, "restartPolicy") != "Always" ||
			!strings.Contains(settings, "orders-"+name) || !strings.Contains(settings, "POD_IP") ||
			pod.text("volumes", 0, "secret", "secretName") != name+"-kafka" || pod.at("volumes", 0, "secret", "optional") != true {
			t.Errorf("%s in\n%s", name, output)
		}
	}
}

func TestKustomizeScratchComponent(t *testing.T) {
	dir := t.TempDir()
	build := exec.Command("kubectl", "kustomize", dir)
	if build.Err != nil {
		t.Skip("not run: ", build.Err)
	}
	if err := os.CopyFS(dir, os.DirFS("../../../deploy/sidecar")); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "kustomization.yaml"), "{resources: [example], components: [scratch]}")
	output, err := build.CombinedOutput()
	for _, want := range []string{"emptyDir: {}", "mountPath: /tmp", "mountPath: /etc/lso-exporter/client", "safe-to-evict-local-volumes: scratch-lso-exporter"} {
		if err != nil || strings.Count(string(output), want) != 1 {
			t.Errorf("%v: want %q once in\n%s", err, want, output)
		}
	}
}

// The guide names the kinds that the component patches, and the sidecar's position.
func TestKustomizeKindsAndOrder(t *testing.T) {
	dir := t.TempDir()
	build := exec.Command("kubectl", "kustomize", dir)
	if build.Err != nil {
		t.Skip("not run: ", build.Err)
	}
	if err := os.CopyFS(filepath.Join(dir, "component"), os.DirFS("../../../deploy/sidecar/component")); err != nil {
		t.Fatal(err)
	}
	kinds, workloads := map[string]string{"Deployment": "apps", "StatefulSet": "apps", "DaemonSet": "apps", "Job": "batch"}, ""
	for kind, group := range kinds {
		workloads += fmt.Sprintf("---\napiVersion: %s/v1\nkind: %s\nmetadata: {name: a, labels: {lso-exporter/inject: 'true'}}\nspec: {template: {spec: {initContainers: [{name: own}]}}}\n", group, kind)
	}
	writeFile(t, filepath.Join(dir, "workloads.yaml"), workloads)
	writeFile(t, filepath.Join(dir, "kustomization.yaml"), "resources: [workloads.yaml]\ncomponents: [component]\n")
	output, err := build.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	for kind := range kinds {
		pod := object(objects(t, string(output))[kind+"/a"].at("spec", "template", "spec").(map[string]any))
		if pod.text("initContainers", 0, "name") != "lso-exporter" || pod.text("initContainers", 1, "name") != "own" {
			t.Errorf("%s: %v", kind, pod["initContainers"])
		}
	}
}

func TestShards(t *testing.T) {
	files := mustRender(t, standalone, "1.37.3", minimal, `{shards: 3, service: {enabled: false}, resources: null}`)
	set := only(t, files, "StatefulSet")
	if set.at("spec", "replicas") != 3.0 || set.at("spec", "strategy") != nil || set.text("spec", "serviceName") != only(t, files, "Service").text("metadata", "name") {
		t.Errorf("%v", set)
	}
	const want = "[map[name:LSO_EXPORTER_SHARD_COUNT value:3] map[name:LSO_EXPORTER_SHARD_INDEX valueFrom:map[fieldRef:map[fieldPath:metadata.name]]] " + commonVariables +
		" map[name:POD_WORKLOAD valueFrom:map[fieldRef:map[fieldPath:metadata.name]]] " + stateVariable + "]"
	if got := fmt.Sprint(set.at("spec", "template", "spec", "containers", 0, "env")); got != want {
		t.Errorf("env: %s", got)
	}
}

// commonVariables are in every container of the charts.
const commonVariables = "map[name:LSO_EXPORTER_CONFIG_FILE value:/etc/lso-exporter/config/lso-exporter.yml] " +
	"map[name:POD_CONTAINER value:lso-exporter] map[name:POD_NAMESPACE valueFrom:map[fieldRef:map[fieldPath:metadata.namespace]]]"

// stateVariable is in the standalone chart's containers.
const stateVariable = "map[name:STATE_DIRECTORY value:/tmp/lso-exporter-proof]"

func TestAnAlertKeepsItsOwnApplication(t *testing.T) {
	text := manifests(mustRender(t, standalone, "1.37.3", rulesOnly, `rules: {alertLabels: {application: shop}}`))
	const label = `{{if $labels.application}}{{$labels.application}}{{else}}shop{{end}}`
	if alerts, labeled := strings.Count(text, "- alert: "), strings.Count(text, label); alerts == 0 || labeled != alerts {
		t.Errorf("%d of %d alerts prefer their own label", labeled, alerts)
	}
}

func TestRulesOfOneClusterLimitTheRoutes(t *testing.T) {
	const routes = `alertmanager: {enabled: true, pager: {webhookConfigs: [{url: "http://a"}]}, tickets: {webhookConfigs: [{url: "http://a"}]}}`
	for group, want := range map[string]string{
		"lso-exporter-exporter":            "[]",
		"lso-exporter-exporter-staging.eu": `[map[matchType:=~ name:cluster value:staging\.eu|]]`,
	} {
		files := mustRender(t, standalone, "1.37.3", minimal, routes, fmt.Sprintf(`rules: {enabled: true, file: "groups: [{name: %s, rules: []}]"}`, group))
		matchers := only(t, files, "AlertmanagerConfig").at("spec", "route", "matchers").([]any)
		if got := fmt.Sprint(matchers[1:]); got != want {
			t.Errorf("the group %s adds the matchers %s, want %s", group, got, want)
		}
	}
}
