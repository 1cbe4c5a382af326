// Package manual has the address of the manual in the repository, to which alerts, reports, the
// status page and dashboards link.
package manual

// Upstream is the address of the repository in files that are checked in.
const Upstream = "https://github.com/lso-exporter/lso-exporter"

// repository is set by the linker to REPOSITORY_URL, so that a fork's release links to the fork.
var repository = Upstream

// folder is the path of the manual below a repository's address.
const folder = "/blob/main/docs/"

// UpstreamURL is URL as it stands in files that are checked in.
func UpstreamURL(page string) string { return Upstream + folder + page }

// URL returns the address of a file or folder below docs, such as "runbooks/group-lag.md".
func URL(page string) string { return repository + folder + page }
