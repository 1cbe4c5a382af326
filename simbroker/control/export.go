package control

import (
	"archive/tar"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// exporter is the optional part of a cluster that exports partitions.
type exporter interface {
	Export(kafka.TopicPartition) ([]simbroker.File, error)
}

var _ exporter = (*simbroker.Cluster)(nil)

// exportHandler serves a partition's log directory as a tar archive.
func exportHandler(c exporter) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		number, err := strconv.ParseUint(r.PathValue("partition"), 10, 31)
		if err != nil {
			http.Error(w, fmt.Sprintf("invalid partition %q: must be a non-negative integer", r.PathValue("partition")), http.StatusBadRequest)
			return
		}
		tp := kafka.TopicPartition{Topic: r.PathValue("topic"), Partition: int32(number)}
		files, err := c.Export(tp)
		switch {
		case errors.Is(err, simbroker.ErrUnknownPartition):
			http.Error(w, err.Error(), http.StatusNotFound)
			return
		case err != nil:
			http.Error(w, err.Error(), http.StatusConflict)
			return
		}
		w.Header().Set("Content-Type", "application/x-tar")
		archive := tar.NewWriter(w) // a write fails only if the client has left
		defer archive.Close()
		for _, f := range files {
			_ = archive.WriteHeader(&tar.Header{Name: tp.String() + "/" + f.Name, Mode: 0o644, Size: int64(len(f.Data))})
			_, _ = archive.Write(f.Data)
		}
	}
}
