package alerting

import "slices"

// The clusters and label sets that most scenarios use.
const (
	blue  = "blue"
	green = "green"
)

// of returns the labels of an alert in cluster blue.
func of(pairs ...string) map[string]string {
	l := map[string]string{"cluster": blue}
	for i := 0; i < len(pairs); i += 2 {
		l[pairs[i]] = pairs[i+1]
	}
	return l
}

// in moves an alert's labels to another cluster.
func in(cluster string, l map[string]string) map[string]string {
	l["cluster"] = cluster
	return l
}

var (
	orders0                = func() map[string]string { return of("topic", "orders", "partition", "0") }
	stalledPartitionLabels = func() map[string]string { return of("topic", "orders", "partition", "0", "application", "billing") }
	billing                = func() map[string]string { return of("group", "billing", "topic", "orders") }
	exporterA              = func() map[string]string { return of("job", "lso-exporter", "instance", "a:10308") }
)

// watched returns one exporter that monitors a cluster.
func watched(c *cluster) *exporter { return &exporter{of: c, instance: "a:10308"} }

// readable returns a cluster with one partition and no alert. empty returns a cluster without
// data.
func readable(name string) *cluster { return &cluster{name: name, partitions: 1} }
func empty(name string) *cluster    { return &cluster{name: name} }

var stories = slices.Concat(forwardStories, memoryStories, teamStories, massStopStories, exporterStories, restartStories, sidecarStories, unconfirmedStories)
