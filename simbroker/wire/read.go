package wire

import (
	"fmt"
	"io"
	"os"
)

// maxDocument limits a store or a key set, in bytes.
const maxDocument = 1 << 20

func readFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readLimited(name, f)
}

// readLimited returns the content of a document. name is for the error.
func readLimited(name string, r io.Reader) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(r, maxDocument+1))
	if len(content) > maxDocument {
		return nil, fmt.Errorf("%s is larger than the limit of %d MiB; check its name", name, maxDocument>>20)
	}
	return content, err
}
