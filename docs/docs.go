// Package docs holds the manual, so that an operator can read it without the repository.
package docs

import "embed"

// Pages holds the manual's Markdown files, pictures and examples, by their path below docs.
//
//go:embed *.md *.yml *.json concepts guides images reference runbooks sidecars simulator
var Pages embed.FS
