package version

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestVersionNamesTheSource(t *testing.T) {
	base := "v" + strings.TrimSpace(next)
	commit := debug.BuildSetting{Key: "vcs.revision", Value: "0123456789abcdef0123"}
	modified := debug.BuildSetting{Key: "vcs.modified", Value: "true"}
	const pseudo = "v0.0.0-20260101000000-0123456789ab"
	for want, info := range map[string]debug.BuildInfo{
		base:                             {Main: debug.Module{Version: base}, Settings: []debug.BuildSetting{commit}},
		base + "-g0123456789ab":          {Main: debug.Module{Version: pseudo}, Settings: []debug.BuildSetting{commit}},
		base + "-g0123456789ab-modified": {Main: debug.Module{Version: pseudo + "+dirty"}, Settings: []debug.BuildSetting{commit, modified}},
		base + "-devel":                  {Main: debug.Module{Version: "(devel)"}},
	} {
		if got := describe(&info).Version; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
