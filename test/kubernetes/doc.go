// Package kubernetes runs the sidecar in real pods; see README.md.
package kubernetes
