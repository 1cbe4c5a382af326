package main

import (
	"archive/tar"
	"bytes"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// A source describes the checkout. The image depends on nothing else but its files, so the same
// commit and Go version give the same digest.
type source struct {
	version, revision, repository string
	committed                     time.Time
}

// contents are the image's entries. Root owns them, so the exporter can change none.
var contents = []struct {
	name string
	mode int64
}{
	{"LICENSE", 0o644},
	{"THIRD_PARTY_NOTICES", 0o644},
	{"etc/", 0o755},
	{"etc/ssl/", 0o755},
	{"etc/ssl/certs/", 0o755},
	{"etc/ssl/certs/ca-certificates.crt", 0o644},
	{"lso-exporter", 0o755},
}

// index returns a multi-platform image with one entry per folder.
func (s source) index(folders []string) (v1.ImageIndex, error) {
	var index v1.ImageIndex = empty.Index
	for _, folder := range folders {
		platform := v1.Platform{OS: "linux", Architecture: filepath.Base(folder)}
		image, err := s.image(folder, platform)
		if err != nil {
			return nil, err
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: &platform}})
	}
	return index, nil
}

func (s source) image(folder string, platform v1.Platform) (v1.Image, error) {
	files, err := s.pack(folder)
	if err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(files)), nil }
	layer, err := tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
	if err != nil {
		return nil, err
	}
	created := v1.Time{Time: s.committed}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	base, err = mutate.ConfigFile(base, &v1.ConfigFile{
		OS: platform.OS, Architecture: platform.Architecture, Created: created,
		RootFS: v1.RootFS{Type: "layers"}, Config: s.config(),
	})
	if err != nil {
		return nil, err
	}
	return mutate.Append(base, mutate.Addendum{Layer: layer, History: v1.History{Created: created}})
}

// config equals the settings of ../Containerfile.
func (s source) config() v1.Config {
	const label = "org.opencontainers.image."
	return v1.Config{
		Entrypoint:   []string{"/lso-exporter"},
		Cmd:          []string{"serve"},
		Env:          []string{"PATH=/"}, // commands in alerts name the program without a path
		User:         "65532:65532",      // numeric, so that Kubernetes can verify runAsNonRoot
		ExposedPorts: map[string]struct{}{"10308/tcp": {}},
		Labels: map[string]string{
			label + "title":       "lso-exporter",
			label + "description": "Prometheus exporter for Kafka's last stable offsets, high watermarks, and the lag of consumer groups against both",
			label + "source":      s.repository,
			label + "licenses":    "Apache-2.0",
			label + "version":     s.version,
			label + "revision":    s.revision,
		},
	}
}

// pack returns the layer as a tar file. The folder has each file under its base name.
func (s source) pack(folder string) ([]byte, error) {
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	for _, entry := range contents {
		header := tar.Header{Typeflag: tar.TypeDir, Name: entry.name, Mode: entry.mode, ModTime: s.committed}
		var content []byte
		if !strings.HasSuffix(entry.name, "/") {
			var err error
			content, err = os.ReadFile(filepath.Join(folder, path.Base(entry.name)))
			if err != nil {
				return nil, err
			}
			header.Typeflag, header.Size = tar.TypeReg, int64(len(content))
		}
		if err := w.WriteHeader(&header); err != nil {
			return nil, err
		}
		if _, err := w.Write(content); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return layer.Bytes(), err
}
