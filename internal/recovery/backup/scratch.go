package backup

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// sharedMemory is writable in a container with a read-only root and no volume at /tmp. Runtimes
// limit it to 64 MiB.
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

// syncBytes limits the unwritten pages of a file. They count toward a container's memory
// limit, and cgroup v1 does not slow a writer down before it kills it.
const syncBytes = 8 << 20

// syncingWriter syncs a file after every syncBytes.
type syncingWriter struct {
	file     *os.File
	unsynced int
}

func (w *syncingWriter) Write(data []byte) (int, error) {
	n, err := w.file.Write(data)
	w.unsynced += n
	if err == nil && w.unsynced >= syncBytes {
		w.unsynced = 0
		err = w.file.Sync()
	}
	return n, err
}
