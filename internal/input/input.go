// Package input reads user-supplied files with a size limit and decodes the
// text encodings that editors save.
package input

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// MaxSize is the size limit of a file, in bytes.
const MaxSize = 1 << 20

// ErrTooLarge is returned for a file or device that exceeds MaxSize.
var ErrTooLarge = errors.New("larger than the limit of 1 MiB")

// Read returns the content of a file or pipe. Its error omits the path, which
// callers report themselves.
func Read(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, WithoutPath(err)
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, MaxSize+1))
	if len(content) > MaxSize {
		return nil, ErrTooLarge
	}
	return content, WithoutPath(err)
}

// ReadContext is Read, but returns when ctx is done. A pipe that nobody writes
// to then leaves one goroutine behind.
func ReadContext(ctx context.Context, name string) ([]byte, error) {
	type result struct {
		content []byte
		err     error
	}
	done := make(chan result, 1)
	go func() {
		content, err := Read(name)
		done <- result{content, err}
	}()
	select {
	case r := <-done:
		return r.content, r.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// Fault returns the cause and the fix for an error of Read.
func Fault(err error) string {
	if errors.Is(err, ErrTooLarge) {
		return fmt.Sprintf("is %v; remove what is not needed, or specify another file", ErrTooLarge)
	}
	return fmt.Sprintf("cannot be read (%v); check the path and its permissions", err)
}

// Explained returns an error of Read with the text of Fault.
func Explained(err error) error { return explained{err} }

type explained struct{ cause error }

func (e explained) Error() string { return Fault(e.cause) }
func (e explained) Unwrap() error { return e.cause }

// WithoutPath strips the operation and path from a file system error.
func WithoutPath(err error) error {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		return path.Err
	}
	return err
}

// Decode removes a byte order mark, and converts UTF-16 that has one to UTF-8.
func Decode(content []byte) string {
	decoded, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), content) // broken UTF-16 becomes U+FFFD, not an error
	return string(decoded)
}

// Text is Decode for a file of lines. They end in LF, whether they did in LF, CRLF or CR.
func Text(content []byte) string { return lineEnds.Replace(Decode(content)) }

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// MaxFiles is the limit on the number of entries in a directory.
const MaxFiles = 1000

// Files returns the regular files in a directory, following symbolic links and
// skipping hidden entries. For any other path it returns the path itself.
func Files(path string) ([]string, error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, WithoutPath(err)
	}
	if len(entries) > MaxFiles {
		return nil, fmt.Errorf("more than the limit of %d files", MaxFiles)
	}
	var files []string
	for _, entry := range entries {
		name := filepath.Join(path, entry.Name())
		if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() && !strings.HasPrefix(entry.Name(), ".") {
			files = append(files, name)
		}
	}
	return files, nil
}

// Digest returns a hash that changes when the content of one of the files or
// directories does. Pipes and devices cannot be read twice and count as
// constant.
func Digest(paths ...string) [sha256.Size]byte {
	hash := sha256.New()
	for _, path := range paths {
		files, err := Files(path)
		fmt.Fprintln(hash, path, err)
		for _, name := range files {
			if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
				content, err := Read(name)
				fmt.Fprintln(hash, name, err, sha256.Sum256(content))
			}
		}
	}
	return [sha256.Size]byte(hash.Sum(nil))
}
