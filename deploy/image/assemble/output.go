package main

import (
	"archive/tar"
	"errors"
	"fmt"
	"os"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// push uploads the image with the credentials of Docker or Podman.
func push(tag name.Tag, index v1.ImageIndex) (v1.Hash, error) {
	if err := remote.WriteIndex(tag, index, remote.WithAuthFromKeychain(authn.DefaultKeychain)); err != nil {
		return v1.Hash{}, fmt.Errorf("push %s: %w\ncheck the address, and log in with: helm registry login %s", tag, err, tag.RegistryStr())
	}
	return index.Digest()
}

// writeArchive writes an OCI archive. An image for one platform gets no index, because
// "podman load" would refuse it on another.
func writeArchive(file string, tag name.Tag, index v1.ImageIndex) (v1.Hash, error) {
	manifest, err := index.IndexManifest()
	if err != nil {
		return v1.Hash{}, err
	}
	var content mutate.Appendable = index
	if len(manifest.Manifests) == 1 {
		content, err = index.Image(manifest.Manifests[0].Digest)
		if err != nil {
			return v1.Hash{}, err
		}
	}
	folder, err := os.MkdirTemp("", "lso-exporter-image-")
	if err != nil {
		return v1.Hash{}, err
	}
	defer os.RemoveAll(folder)
	named := v1.Descriptor{Annotations: map[string]string{"org.opencontainers.image.ref.name": tag.String()}}
	if _, err := layout.Write(folder, mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: content, Descriptor: named})); err != nil {
		return v1.Hash{}, err
	}
	out, err := os.Create(file)
	if err != nil {
		return v1.Hash{}, err
	}
	w := tar.NewWriter(out)
	if err := errors.Join(w.AddFS(os.DirFS(folder)), w.Close(), out.Close()); err != nil {
		return v1.Hash{}, fmt.Errorf("write %s: %w", file, err)
	}
	return content.Digest()
}
