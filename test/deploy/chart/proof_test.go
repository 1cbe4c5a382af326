package chart

import (
	"fmt"
	"strings"
	"testing"
)

// proofVolume returns a workload's STATE_DIRECTORY, and the name of the volume that is mounted there or above it.
func proofVolume(workload object) (directory, volume string) {
	container := object(workload.at("spec", "template", "spec", "containers", 0).(map[string]any))
	for i := range container["env"].([]any) {
		if container.text("env", i, "name") == "STATE_DIRECTORY" {
			directory = container.text("env", i, "value")
		}
	}
	for i := range container["volumeMounts"].([]any) {
		if strings.HasPrefix(directory+"/", container.text("volumeMounts", i, "mountPath")+"/") {
			volume = container.text("volumeMounts", i, "name")
		}
	}
	return directory, volume
}

// The root file system is read-only, so the state directory needs a volume.
func TestARestartedContainerFindsItsProof(t *testing.T) {
	const ownTmp = `{volumes: [{name: own, persistentVolumeClaim: {claimName: own}}], volumeMounts: [{name: own, mountPath: /tmp}]}`
	for values, want := range map[string]string{
		`{}`:                   "scratch-lso-exporter",
		`replicas: 2`:          "scratch-lso-exporter",
		`persistence: null`:    "scratch-lso-exporter", // as with --reuse-values
		ownTmp:                 "own",
		`scratchVolume: false`: "",
	} {
		files := mustRender(t, standalone, "1.37.3", minimal, values)
		directory, volume := proofVolume(only(t, files, "Deployment"))
		if volume != want || (directory == "") != (want == "") || strings.Contains(manifests(files), "kind: PersistentVolumeClaim") {
			t.Errorf("%s: the directory %q is on the volume %q, want %q and no claim", values, directory, volume, want)
		}
	}
}

func TestEachExporterHasItsOwnClaim(t *testing.T) {
	const onlyEnabled = `persistence: {enabled: true, size: null, storageClass: null}` // as with --reuse-values
	all := objects(t, manifests(mustRender(t, standalone, "1.37.3", minimal, onlyEnabled, `{instances: {a: {}, b: {replicas: 0}}, scratchVolume: false}`)))
	for _, name := range []string{"kafka-watch-lso-exporter-a", "kafka-watch-lso-exporter-b"} {
		d := all["Deployment/"+name]
		_, volume := proofVolume(d)
		want := fmt.Sprintf("map[name:%s persistentVolumeClaim:map[claimName:%s-proof]]", volume, name)
		if got := fmt.Sprint(d.at("spec", "template", "spec", "volumes", 1)); got != want {
			t.Errorf("%s has the volume %s, want %s", name, got, want)
		}
		if d.text("spec", "strategy", "type") != "Recreate" || d.at("spec", "template", "spec", "securityContext", "fsGroup") == nil {
			t.Errorf("a new pod of %s may be unable to mount its claim, or to write to it: %v", name, d)
		}
		if got := fmt.Sprint(all["PersistentVolumeClaim/"+name+"-proof"].at("spec")); got != "map[accessModes:[ReadWriteOnce] resources:map[requests:map[storage:1Gi]]]" {
			t.Errorf("%s has the claim %s", name, got)
		}
	}
}

func TestEachShardHasItsOwnClaim(t *testing.T) {
	files := mustRender(t, standalone, "1.37.3", minimal, persistence, `{shards: 3, commonLabels: {team: streams}}`)
	set := only(t, files, "StatefulSet")
	_, volume := proofVolume(set)
	want := "[map[metadata:map[name:" + volume + "] spec:map[accessModes:[ReadWriteOnce] resources:map[requests:map[storage:2Gi]] storageClassName:standard]]]"
	if got := fmt.Sprint(set.at("spec", "volumeClaimTemplates")); got != want || strings.Contains(manifests(files), "claimName") {
		t.Errorf("the claims are %s, want only %s", got, want)
	}
	name := set.text("metadata", "name")
	if name == only(t, mustRender(t, standalone, "1.37.3", minimal, `shards: 3`), "StatefulSet").text("metadata", "name") {
		t.Error("an upgrade would add claims to an existing StatefulSet, which Kubernetes refuses")
	}
	if notes := renderNotes(t, minimal, persistence, `shards: 3`); !strings.Contains(notes, "statefulset/"+name+" ") {
		t.Errorf("the notes do not name %s:\n%s", name, notes)
	}
}

func TestASharedOrUnusedClaimIsRefused(t *testing.T) {
	const inEntry = `config: {kafka: {brokers: []}, clusters: [{cluster: a, kafka: {brokers: ["a:1"]}, transactions: {proof_directory: /own}}]}`
	for values, says := range map[string]string{
		`replicas: 2`:                                     "the 2 replicas of kafka-watch-lso-exporter would share one volume claim: set replicas to 1",
		`instances: {a: {}, b: {replicas: 3}}`:            "the 3 replicas of kafka-watch-lso-exporter-b would share",
		`config: {transactions: {proof_directory: /own}}`: "transactions.proof_directory would keep the proof outside",
		inEntry: "transactions.proof_directory would keep the proof outside",
		`env: [{name: LSO_EXPORTER_TRANSACTIONS_PROOF_DIRECTORY, value: /own}]`: "remove it from env",
		`volumeMounts: [{name: own, mountPath: /var/lib/lso-exporter/}]`:        "remove that path from volumeMounts",
		`persistence: {size: 100m}`: "at '/persistence/size'",
	} {
		refused(t, values, standalone, []string{minimal, persistence, values}, []string{says})
	}
}
