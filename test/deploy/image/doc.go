// Package image tests the container image. Builds from two clones must be identical and
// contain only the expected files. The image must run as a numeric non-root user, with
// a read-only root file system and no capabilities. The tests need Linux, root and
// buildah, and are skipped otherwise.
package image
