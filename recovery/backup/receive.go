package backup

import (
	"bufio"
	"errors"
	"io"
	"math"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// sharedMemory is writable in a container with a read-only root and no volume at /tmp.
const sharedMemory = "/dev/shm"

// SharedMemoryBytes limits a copy in shared memory. It counts toward the container's memory, and the
// application has to share the 64 MiB that runtimes give a pod. Only tests change it.
var SharedMemoryBytes int64 = 32 << 20

// Receive validates a whole backup from a stream. It keeps a temporary copy in UTF-8 if there is room
// for one, and otherwise digests. Call [File.Attach] before reading the records.
func Receive(stream io.Reader) (*File, error) {
	rest := bufio.NewReaderSize(transform.NewReader(stream, unicode.BOMOverride(transform.Nop)), bufferBytes)
	scratch, room := createScratch()
	if scratch == nil {
		return digest(rest)
	}
	f := &File{file: scratch, temporary: true}
	copied, err := spool(scratch, rest, room)
	if err == nil {
		return f.validated()
	}
	defer f.Close()
	if errors.Is(err, errNoRoom) {
		return digest(io.MultiReader(io.NewSectionReader(scratch, 0, copied), rest))
	}
	return nil, err
}

// createScratch returns a temporary file and the bytes that it may take, or nil if nothing is writable.
func createScratch() (file *os.File, room int64) {
	for _, place := range []struct {
		directory string
		room      int64
	}{{os.TempDir(), math.MaxInt64}, {sharedMemory, SharedMemoryBytes}} {
		if file, err := os.CreateTemp(place.directory, "lso-exporter-backup-*"); err == nil {
			_ = os.Remove(file.Name()) // so that a kill leaves nothing; Windows needs Close for that
			return file, place.room
		}
	}
	return nil, 0
}

var errNoRoom = errors.New("no room for a copy")

// spool copies a stream to a file. After errNoRoom, the stream still has all that follows the copied bytes.
func spool(file *os.File, stream *bufio.Reader, room int64) (copied int64, err error) {
	out, limits := &syncingWriter{file: file}, &lineLimiter{Writer: io.Discard}
	for {
		data, err := stream.Peek(bufferBytes)
		if err != nil && err != io.EOF {
			return copied, err
		}
		if len(data) == 0 {
			return copied, nil
		}
		if _, err := limits.Write(data); err != nil {
			return copied, err
		}
		if int64(len(data)) > room-copied {
			return copied, errNoRoom
		}
		if _, err := out.Write(data); err != nil {
			return copied, errNoRoom
		}
		n, _ := stream.Discard(len(data)) // they are buffered
		copied += int64(n)
	}
}
