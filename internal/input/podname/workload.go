package podname

import "strings"

// Kubernetes cuts the prefix of a generated name, and appends random characters.
const (
	maxPrefixLength = 58
	randomLength    = 5
)

// Workload returns the Deployment or DaemonSet of a pod as kubectl names it, or else the pod's own
// name, which lasts in a StatefulSet. templateHash and templateGeneration are the labels
// pod-template-hash and pod-template-generation, which only those two controllers set.
func Workload(pod, templateHash, templateGeneration string) string {
	prefix := pod[:max(0, len(pod)-randomLength)]
	if name, found := strings.CutSuffix(prefix, "-"); found && templateGeneration != "" && len(prefix) < maxPrefixLength {
		return "daemonset/" + name
	}
	// The cut can have removed the end of the hash.
	prefix = strings.TrimSuffix(prefix, "-")
	if name, hash, found := strings.CutLast(prefix, "-"); found && name != "" && templateHash != "" && strings.HasPrefix(templateHash, hash) {
		return "deployment/" + name
	}
	return pod
}
