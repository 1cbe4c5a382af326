// Package dashboards holds the Grafana dashboards that package generate writes.
package dashboards

import "embed"

// LSOExporter is the overview dashboard, in Grafana's JSON format.
//
//go:embed lso-exporter.json
var LSOExporter []byte

// Files holds all dashboards. Each file is named after its UID.
//
//go:embed *.json
var Files embed.FS
