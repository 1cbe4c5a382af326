package backup

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// explainFull adds the fix to the error of a full disk.
func explainFull(err error) error {
	if errors.Is(err, syscall.ENOSPC) {
		return fmt.Errorf("%w: select one --topic and --partition at a time, or provide more space", err)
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
