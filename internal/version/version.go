// Package version describes the running build.
package version

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/lso-exporter/lso-exporter/metrics"
)

// release is set by the linker in release builds, so that an untagged build has
// the same version as its image and charts.
var release string

// Build returns the module version and commit that the Go tool recorded. The version is
// a tag or a pseudo-version.
func Build() metrics.Build {
	build := metrics.Build{GoVersion: runtime.Version()}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return build
	}
	build.Version = cmp.Or(release, info.Main.Version)
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			build.Revision = s.Value + build.Revision
		case s.Key == "vcs.modified" && s.Value == "true":
			build.Revision += "-modified"
		}
	}
	return build
}

// Text returns the line that --version prints.
func Text() string {
	b := Build()
	text := "lso-exporter " + b.Version
	if b.Revision != "" {
		text += " (" + b.Revision + ")"
	}
	return fmt.Sprintf("%s, %s, %s/%s", text, b.GoVersion, runtime.GOOS, runtime.GOARCH)
}
