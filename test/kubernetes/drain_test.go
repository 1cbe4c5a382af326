package kubernetes

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Applications get the sidecar of previousRelease, and are upgraded without a change to their manifests.
//
// kubectl drain must then evict them without any flag. One sidecar, which has no volume for a
// backup, rewrites a hang of 1 GB. Each record must arrive once and in order.
func TestUpgradedSidecarDrainsAndRepairs(t *testing.T) {
	if !onNode(t, loadPreviousRelease) {
		return
	}
	r := newRepairStory(t)
	viaHelm, viaKustomize := repairSidecars[0], repairSidecars[1]
	viaHelm.prepare(t, r.dir)
	apply := viaKustomize.prepare(t, r.dir)
	shell(t, r.dir, viaHelm.installPreviousChart()+fmt.Sprintf(`
		cp -R "$NODE_DIR/previous/deploy" previous
		sed -i "s|\.\./deploy/|../previous/|; s|$TAG|$PREVIOUS_TAG|" %s/kustomization.yaml
		%s`, viaKustomize.name, apply))
	r.awaitSidecars(os.Getenv("PREVIOUS_TAG"))

	// Without values of its own, an upgrade would keep the previous release's image.
	shell(t, r.dir, strings.Replace(viaHelm.prepare(t, r.dir), "--install", "--reset-values", 1))
	viaKustomize.install(t, r.dir)
	r.awaitSidecars(os.Getenv("TAG"))

	drained := shell(t, r.dir, `node=$(kubectl get node --output name); timeout 5m kubectl drain "$node"; kubectl uncordon "$node"`)
	t.Log(drained)
	for _, w := range repairSidecars {
		if !strings.Contains(drained, "evicting pod default/"+w.name) {
			t.Errorf("%s was not evicted", w.name)
		}
	}
	r.awaitSidecars(os.Getenv("TAG"))
	r.repairGigabyte(viaHelm.sidecarProgram(), "merged", kgo.TryCommit, kgo.TryAbort)
}

// awaitSidecars waits until each workload has only one pod, whose sidecar runs a version.
func (r *repairStory) awaitSidecars(tag string) {
	shell(r.t, r.dir, "kubectl rollout status deployment --timeout 5m")
	r.awaitOutput("echo $(kubectl get pod --output name | wc -l) pods", fmt.Sprint(len(repairSidecars), " pods"))
	for _, w := range repairSidecars {
		r.awaitOutput(w.sidecarProgram()+" --version", tag)
	}
	r.t.Logf("the sidecars run %s", tag)
}
