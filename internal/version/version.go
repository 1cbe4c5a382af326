// Package version describes the running build.
package version

import (
	_ "embed"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
)

// next is the content of the file VERSION: the release that this source is, or leads to. The
// image's tag, the charts and the manifests derive from the same file.
//
//go:embed VERSION
var next string

// release is set by the linker to the output of deploy/release/version, so that a binary has the
// same version as its image.
var release string

// Build describes a binary.
type Build struct {
	// Version is a release, or the next release with a suffix. Revision is the commit, or empty if
	// that is unknown. GoVersion is the compiler's version.
	Version, Revision, GoVersion string
}

// Running returns the version, and the commit that the Go tool recorded.
func Running() Build {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return describe(info)
}

func describe(info *debug.BuildInfo) Build {
	var commit, modified string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			modified = "-modified"
		}
	}
	version := "v" + strings.TrimSpace(next)
	switch {
	case release != "":
		version = release
	case strings.HasPrefix(info.Main.Version, version): // built from a tag
		version = info.Main.Version
	case commit != "":
		version += fmt.Sprintf("-g%.12s%s", commit, modified)
	default:
		version += "-devel"
	}
	return Build{Version: version, Revision: commit + modified, GoVersion: runtime.Version()}
}

// Text returns the line that --version prints.
func Text() string {
	b := Running()
	text := "lso-exporter " + b.Version
	if b.Revision != "" {
		text += " (" + b.Revision + ")"
	}
	return fmt.Sprintf("%s, %s, %s/%s", text, b.GoVersion, runtime.GOOS, runtime.GOARCH)
}
