// Command assemble makes the image from the files that deploy/image/build prepares. It needs no
// container engine. It pushes the image or writes an OCI archive, and prints the digest.
//
// Each argument is a folder that is named after its architecture.
package main

import (
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
)

func main() {
	var s source
	flag.StringVar(&s.version, "version", "", "version of the binaries")
	flag.StringVar(&s.revision, "revision", "", "commit of the binaries")
	flag.StringVar(&s.repository, "repository", "", "address of the repository")
	committed := flag.Int64("committed", 0, "time of the commit, in Unix seconds")
	image := flag.String("name", "", "name and tag of the image")
	archive := flag.String("archive", "", "write this file instead of pushing")
	plainHTTP := flag.Bool("plain-http", false, "allow a registry without TLS")
	flag.Parse()
	s.committed = time.Unix(*committed, 0).UTC()

	options := []name.Option{name.StrictValidation}
	if *plainHTTP {
		options = append(options, name.Insecure)
	}
	digest, err := run(s, flag.Args(), *archive, *image, options)
	if err != nil {
		fmt.Fprintln(os.Stderr, "assemble:", err)
		os.Exit(1)
	}
	fmt.Println(digest)
}

func run(s source, folders []string, archive, image string, options []name.Option) (v1.Hash, error) {
	tag, err := name.NewTag(image, options...)
	if err != nil {
		return v1.Hash{}, fmt.Errorf("invalid image name %q: %w", image, err)
	}
	index, err := s.index(folders)
	if err != nil {
		return v1.Hash{}, err
	}
	if archive != "" {
		return writeArchive(archive, tag, index)
	}
	return push(tag, index)
}
