package commitlog

import (
	"encoding/binary"
	"fmt"
)

// File is a file of a partition's log directory.
type File struct {
	Name string
	Data []byte
}

// Export returns each segment's .log file, and its .txnindex file if it has
// aborted transactions, in Kafka's on-disk formats (rules B2 and B4).
func (l *Log) Export() []File {
	var files []File
	for _, s := range l.segments {
		name := fmt.Sprintf("%020d", s.base)
		data := make([]byte, 0, s.size)
		for _, b := range s.batches {
			data = append(data, b.Raw...)
		}
		files = append(files, File{name + ".log", data})
		if len(s.aborted) > 0 {
			files = append(files, File{name + ".txnindex", encodeAborted(s.aborted)})
		}
	}
	return files
}

func encodeAborted(aborted []AbortedTxn) []byte {
	const version = 0
	var data []byte
	for _, a := range aborted {
		data = binary.BigEndian.AppendUint16(data, version)
		data = binary.BigEndian.AppendUint64(data, uint64(a.ProducerID))
		data = binary.BigEndian.AppendUint64(data, uint64(a.FirstOffset))
		data = binary.BigEndian.AppendUint64(data, uint64(a.LastOffset))
		data = binary.BigEndian.AppendUint64(data, uint64(a.LastStableOffset))
	}
	return data
}
