package config

import (
	"cmp"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/input/podname"
)

// Pod locates the exporter for kubectl exec. It comes from variables that the manifests set.
type Pod struct {
	Namespace, Container string
	// Name is empty for the standalone chart, whose replicas are interchangeable.
	Name string
	// Workload is a name such as deployment/orders, or else the pod's name.
	Workload string
	// Cluster is the cluster's name in the pod's file or environment, whatever --cluster says.
	Cluster string
	// Flags are the exporter's own connection flags. Another process in its container inherits
	// only the environment.
	Flags [][2]string
}

// pod returns nil unless the variables name a container. Other manifests often set POD_NAME and
// POD_NAMESPACE, so those two are not enough.
func (l *Loaded) pod() *Pod {
	env := l.environment
	p := &Pod{Namespace: env["POD_NAMESPACE"], Container: env["POD_CONTAINER"], Name: env[podNameVariable], Cluster: l.configuredCluster}
	p.Workload = cmp.Or(env["POD_WORKLOAD"], podname.Workload(p.Name, env["POD_TEMPLATE_HASH"], env["POD_TEMPLATE_GENERATION"]))
	if p.Namespace == "" || p.Container == "" || p.Workload == "" {
		return nil
	}
	if l.file != env[configFileVariable] {
		p.Flags = append(p.Flags, [2]string{"--config.file", l.file})
	}
	for _, s := range settings {
		if origin := l.origins[s.key]; origin.Source == fromCommandLine && strings.HasPrefix(s.key, "kafka.") {
			p.Flags = append(p.Flags, [2]string{origin.Key, inline(l.texts(s))})
		}
	}
	return p
}
