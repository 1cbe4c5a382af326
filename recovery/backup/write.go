package backup

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"runtime"
)

// Writer writes a backup under a temporary name. The file only appears under its own
// name when it is complete and synced.
type Writer struct {
	path    string
	file    *os.File
	out     *syncingWriter // appends to file
	trailer *trailerLine   // of the last transaction; written once it is known what follows
}

// Create starts a backup with mode 0600. It never touches an existing file.
func Create(path string) (*Writer, error) {
	if _, err := os.Lstat(path); err == nil {
		return nil, existsError(path)
	}
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".partial-*")
	if cause, failed := errors.AsType[*fs.PathError](err); failed { // it names the temporary file
		return nil, fmt.Errorf("cannot create %s: %w: choose a directory that exists and is writable", path, cause.Err)
	}
	return &Writer{path: path, file: file, out: &syncingWriter{file: file}}, err
}

func existsError(path string) error {
	return fmt.Errorf("%s already exists and is never overwritten: choose another file", path)
}

// Add writes one transaction and returns the number of its records. After an error, the
// file is as before.
func (w *Writer) Add(h Header, records iter.Seq2[Record, error]) (int, error) {
	start, err := w.file.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, err
	}
	n, err := encode(w.out, w.trailer, h, records)
	if err != nil {
		if undone := w.file.Truncate(start); undone != nil {
			return 0, errors.Join(err, undone, w.file.Close()) // Close makes Commit fail
		}
		return 0, explainFull(err)
	}
	w.trailer = &trailerLine{Type: "end", Records: n}
	return n, nil
}

// encode writes the trailer of any previous transaction, and a transaction without its own trailer.
func encode(to io.Writer, previous *trailerLine, h Header, records iter.Seq2[Record, error]) (n int, err error) {
	buffer := bufio.NewWriterSize(to, bufferBytes)
	out := json.NewEncoder(asciiWriter{&lineLimiter{Writer: buffer}})
	if previous != nil {
		err = out.Encode(trailerLine{"end", previous.Records, true})
	}
	h.Version = Version
	if err = errors.Join(err, out.Encode(headerLine{"header", h, h.checksum()})); err != nil {
		return 0, err
	}
	for r, err := range records {
		if err == nil {
			err = out.Encode(recordLine{"record", r, r.checksum()})
		}
		if err != nil {
			return 0, err
		}
		n++
	}
	return n, buffer.Flush()
}

// Discard removes what has been written.
func (w *Writer) Discard() error { return errors.Join(w.file.Close(), os.RemoveAll(w.file.Name())) }

// Commit completes the file. It creates none if no transaction was added.
func (w *Writer) Commit() error {
	if w.trailer == nil {
		return w.Discard()
	}
	defer os.Remove(w.file.Name())
	_, err := w.file.Seek(0, io.SeekEnd)
	err = errors.Join(err, json.NewEncoder(w.file).Encode(w.trailer))
	if err = errors.Join(err, w.file.Sync(), w.file.Close()); err != nil {
		return err
	}
	// Unlike a rename, a link cannot replace a file. Some file systems have no links.
	if err = os.Link(w.file.Name(), w.path); errors.Is(err, fs.ErrExist) {
		return existsError(w.path)
	} else if err != nil {
		err = os.Rename(w.file.Name(), w.path)
	}
	return errors.Join(err, syncDir(filepath.Dir(w.path)))
}

// syncDir makes a new directory entry durable. Windows cannot sync a directory.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
