package config

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

const (
	clustersKey = "clusters"
	maxClusters = 100
)

// ofProcess reports whether a setting applies to the process, not to one cluster.
func ofProcess(s setting) bool {
	return slices.ContainsFunc(slices.Concat(scrapeSettings, processSettings), func(p setting) bool { return p.key == s.key })
}

// ofConnection reports whether a setting is an address or part of the credentials.
// Clusters never inherit those: one cluster's password must not reach another.
func ofConnection(s setting) bool {
	return s.key == "kafka.brokers" || s.key == commandConfigKey || within(s.section(), "kafka.tls") || within(s.section(), "kafka.sasl")
}

// clusterList reads the entries of the key "clusters".
func (f *file) clusterList(line int, node *yaml.Node) {
	if node.Kind != yaml.SequenceNode || len(node.Content) == 0 || len(node.Content) > maxClusters || f.clusters != nil {
		f.complain(line, clustersKey, "", fmt.Sprintf(`must be one list of 1 to %d entries; start each with "- cluster: NAME"`, maxClusters))
		return
	}
	var names []string
	for _, item := range node.Content {
		entry := &file{name: f.name, environment: f.environment, offline: f.offline, lines: map[string]int{}, inCluster: true}
		if item.Kind == yaml.MappingNode {
			entry.section("", item)
		}
		f.problems = append(f.problems, entry.problems...)
		name := ""
		for _, a := range entry.assignments {
			if a.setting.key == "cluster" {
				name = a.texts[0]
			} else if ofProcess(a.setting) {
				f.complain(a.origin.Line, a.setting.key, "", "applies to the whole process; move it to the top level")
			}
		}
		if name == "" || slices.Contains(names, name) {
			f.complain(item.Line, clustersKey, "", `has an entry without a name of its own; give each a different "cluster: NAME"`)
		}
		names, f.clusters = append(names, name), append(f.clusters, entry.assignments)
	}
}

// loadClusters loads each entry on top of the shared assignments. If the shared
// setting "cluster" names an entry, it returns that one alone.
func (l *Loaded) loadClusters(ctx context.Context, shared []assignment, entries [][]assignment, offline bool) (*Loaded, Problems) {
	var problems Problems
	for _, key := range l.config.nonDefault(settings) {
		if s, _ := lookUp(key); ofConnection(s) {
			problems = append(problems, l.problem(key, "is not shared between clusters; move it into their entries"))
		}
	}
	shared = slices.DeleteFunc(shared, func(a assignment) bool { return ofConnection(a.setting) })
	var names []string
	for _, entry := range entries {
		name := entry[slices.IndexFunc(entry, func(a assignment) bool { return a.setting.key == "cluster" })].texts[0]
		names = append(names, name)
		if l.config.Cluster != "" && l.config.Cluster != name {
			continue
		}
		member := newLoaded(l.file, l.environment)
		member.digests, member.entry, member.sidecar = l.digests, entry, l.sidecar
		problems = append(problems, member.apply(ctx, slices.Concat(shared, entry), offline)...)
		l.clusters = append(l.clusters, member)
	}
	for _, member := range l.clusters {
		member.config.otherClusters = len(l.clusters) - 1
	}
	switch {
	case len(l.clusters) == 0:
		return l, append(problems, l.problem("cluster", "is not among the clusters of the file; choose one of "+strings.Join(names, ", ")))
	case l.config.Cluster != "":
		return l.clusters[0], problems
	}
	return l, problems
}

// Clusters returns the configuration of each entry of "clusters", or l alone.
func (l *Loaded) Clusters() []*Loaded {
	if l.clusters == nil {
		return []*Loaded{l}
	}
	return l.clusters
}

// onlyCluster is Validated for a file with the key "clusters".
func (l *Loaded) onlyCluster() (Config, error) {
	if len(l.clusters) == 1 {
		return l.clusters[0].Validated()
	}
	return Config{}, Problems{{Source: l.file, Fault: "has several clusters; choose one, for example with --cluster=" + l.clusters[0].config.Cluster}}
}

// printClusters writes the settings of each entry.
func (l *Loaded) printClusters(b *strings.Builder) {
	if l.clusters != nil {
		b.WriteString("\n" + clustersKey + ":\n")
	}
	for _, member := range l.clusters {
		indent := "  - "
		for _, a := range member.entry {
			_, isReference := member.written[a.setting.key]
			fmt.Fprintf(b, "%s%s: %s\n", indent, a.setting.key, yamlValue(a.setting, member.texts(a.setting), isReference))
			indent = "    "
		}
	}
}

// clustersSchema returns the schema of "clusters". It checks only the names of an
// entry's sections, because a copy of their schemas would double the file.
func clustersSchema(root *schemaNode) *schemaNode {
	entry := newObject("The name and settings of one cluster.", "object")
	for key := range root.Properties {
		entry.Properties[key] = &schemaNode{}
	}
	for _, s := range slices.Concat(scrapeSettings, processSettings) {
		delete(entry.Properties, cmp.Or(s.section(), s.key))
	}
	return &schemaNode{Description: "Several clusters in one process.", Type: []string{"array"}, Items: entry}
}
