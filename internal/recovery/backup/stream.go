package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// sharedMemory is writable in a container with a read-only root. Runtimes limit it to 64 MiB.
const sharedMemory = "/dev/shm"

// createScratch returns a temporary file for a backup that passes through a pipe.
func createScratch() (*os.File, error) {
	const pattern = "lso-exporter-backup-*"
	file, err := os.CreateTemp("", pattern)
	if err != nil {
		var second error
		if file, second = os.CreateTemp(sharedMemory, pattern); second != nil {
			return nil, fmt.Errorf("%w: set TMPDIR to a writable directory", err)
		}
	}
	_ = os.Remove(file.Name()) // so that a kill leaves nothing; Windows needs Close for that
	return file, nil
}

// explainFull adds the fix to the error of a full scratch file.
func explainFull(err error) error {
	if errors.Is(err, syscall.ENOSPC) {
		return fmt.Errorf("%w: select one --topic and --partition at a time, or provide more space (in a pod, a volume at /tmp)", err)
	}
	return err
}

// Cut returns what precedes a backup in a stream, and the backup. It searches only the first limit
// bytes. If they have no backup, all of them precede it.
func Cut(stream io.Reader, limit int) (before []byte, backup io.Reader, err error) {
	head, err := io.ReadAll(io.LimitReader(stream, int64(limit)))
	before, _, _ = bytes.Cut(head, []byte(`{"type":"header"`))
	return before, io.MultiReader(bytes.NewReader(head[len(before):]), stream), err
}
