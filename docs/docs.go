// Package docs holds the runbooks and the pages that they link to, so that an operator can read
// them without the repository.
package docs

import "embed"

// Pages holds the Markdown files, by their path below docs.
//
//go:embed runbooks/*.md guides/*.md concepts/*.md reference/*.md
var Pages embed.FS
