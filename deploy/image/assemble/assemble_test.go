package main

import (
	"io"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

// startRegistry returns the address of a registry on the loopback interface.
func startRegistry(t *testing.T) string {
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// pull returns the configuration of a valid image.
func pull(t *testing.T, image, architecture string) *v1.ConfigFile {
	t.Helper()
	tag, err := name.NewTag(image)
	if err != nil {
		t.Fatal(err)
	}
	pulled, err := remote.Image(tag, remote.WithPlatform(v1.Platform{OS: "linux", Architecture: architecture}))
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Image(pulled); err != nil {
		t.Fatal(err)
	}
	config, err := pulled.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	return config
}

func TestPushHasEveryPlatform(t *testing.T) {
	architectures := []string{"amd64", "arm64"}
	var folders []string
	for _, architecture := range architectures {
		folder := filepath.Join(t.TempDir(), architecture)
		folders = append(folders, folder)
		if err := os.Mkdir(folder, 0o700); err != nil {
			t.Fatal(err)
		}
		for _, entry := range contents {
			if err := os.WriteFile(filepath.Join(folder, path.Base(entry.name)), []byte(architecture), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	image := startRegistry(t) + "/team/lso-exporter:1.2.3"
	pushed, err := run(source{}, folders, "", image, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, architecture := range architectures {
		if got := pull(t, image, architecture).Architecture; got != architecture {
			t.Errorf("the image for %s is for %s", architecture, got)
		}
	}
	if archived, err := run(source{}, folders, filepath.Join(t.TempDir(), "image.tar"), image, nil); err != nil || archived != pushed {
		t.Errorf("the archive has the digest %s, and the registry %s: %v", archived, pushed, err)
	}
}

// The commit of a release candidate is released by a fork, as the release workflow does it.
func TestPublishFromAFork(t *testing.T) {
	if os.Getenv("LSO_IMAGE") == "" {
		t.Skip("not run: use make image")
	}
	const fork = "https://git.example/acme/exporter"
	clone, owner := t.TempDir(), startRegistry(t)+"/acme"
	shell := func(script string) string {
		t.Helper()
		command := exec.Command("bash", "-euo", "pipefail", "-c", script)
		command.Env = append(os.Environ(), "CLONE="+clone, "OWNER="+owner, "REPOSITORY_URL="+fork, "ARCH="+runtime.GOARCH)
		command.Stderr = t.Output()
		output, err := command.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, output)
		}
		return string(output)
	}
	version := strings.TrimSpace(shell("cat ../../../internal/version/VERSION"))
	shell(`git clone --quiet --no-tags ../../.. "$CLONE"; cd "$CLONE"; tag=v` + version + `
		git -c user.name=test -c user.email=test@example.org tag --message candidate $tag-rc1
		git tag $tag
		RELEASE_TAG=$tag deploy/publish $OWNER --plain-http`)

	image := owner + "/lso-exporter:" + version
	if got := pull(t, image, runtime.GOARCH).Config.Labels["org.opencontainers.image.source"]; got != fork {
		t.Errorf("the image's source is %s", got)
	}
	chart := " oci://$OWNER/charts/lso-exporter --plain-http --version " + version
	for script, want := range map[string]string{
		"helm template" + chart + " --kube-version 1.29.0 --set bootstrapServer=kafka-1:9092,rules.enabled=true,dashboard.enabled=true": image,
		"helm show all" + chart: fork + "/blob/main/docs/guides/kubernetes.md",
		"helm show all oci://$OWNER/charts/lso-exporter-sidecar --plain-http --version " + version: owner + "/lso-exporter",
		`"$CLONE/dist/image/$ARCH/lso-exporter" rules`:                                             fork + "/blob/main/docs/runbooks/",
		`"$CLONE/dist/image/$ARCH/lso-exporter" dashboard`:                                         fork + "/blob/main/docs/runbooks/",
	} {
		output := shell(script)
		if !strings.Contains(output, want) {
			t.Errorf("%s does not print %s", script, want)
		}
		for _, stale := range []string{"github.com/lso-exporter", "ghcr.io/lso-exporter", "](../"} {
			if strings.Contains(output, stale) {
				t.Errorf("%s prints %s", script, stale)
			}
		}
	}
}
