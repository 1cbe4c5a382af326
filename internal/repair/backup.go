package repair

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime"

	"github.com/lso-exporter/lso-exporter/internal/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A backup is JSON Lines: a header, one line per record and a trailer.
// docs/guides/repair.md documents the fields.
type (
	backupHeader struct {
		Type            string         `json:"type"`
		Version         int            `json:"version"`
		ClusterID       string         `json:"cluster_id,omitempty"`
		Topic           string         `json:"topic"`
		Partition       int32          `json:"partition"`
		TransactionalID string         `json:"transactional_id,omitempty"`
		ProducerID      lag.ProducerID `json:"producer_id"`
		StartOffset     int64          `json:"start_offset"`
		LogStartOffset  int64          `json:"log_start_offset"`
		Outcome         lag.Outcome    `json:"transaction_outcome"`
		Marker          logread.Marker `json:"marker"`
	}
	backupRecord struct {
		Type          string `json:"type"`
		ProducerEpoch int16  `json:"producer_epoch"`
		logread.Record
	}
	backupTrailer struct {
		Type    string `json:"type"`
		Records int    `json:"records"`

		lastSequence int32
	}
)

// saveBackup creates the backup and syncs it to disk. It removes an incomplete
// file, and never touches an existing one.
func saveBackup(ctx context.Context, path string, p *logread.Partition, plan *Plan, marker logread.Marker) (backupTrailer, error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		err = fmt.Errorf("%s already exists and is never overwritten: choose another file", path)
	}
	if err != nil {
		return backupTrailer{}, err
	}
	buffer := bufio.NewWriter(file)
	saved, err := encodeBackup(ctx, json.NewEncoder(buffer), p, plan, marker)
	if err = errors.Join(err, buffer.Flush(), file.Sync(), file.Close(), syncDir(filepath.Dir(path))); err != nil {
		return backupTrailer{}, errors.Join(err, os.Remove(path))
	}
	return saved, nil
}

func encodeBackup(ctx context.Context, out *json.Encoder, p *logread.Partition, plan *Plan, marker logread.Marker) (backupTrailer, error) {
	saved := backupTrailer{Type: "end"}
	if err := out.Encode(backupHeader{
		Type: "header", Version: 1, ClusterID: plan.clusterID, Topic: p.Topic, Partition: p.Number,
		TransactionalID: plan.Blocker.TransactionalID, ProducerID: plan.producer.ID, StartOffset: plan.start,
		LogStartOffset: p.LogStart, Outcome: plan.Evidence.Outcome(), Marker: marker,
	}); err != nil {
		return saved, err
	}
	unlimited := logread.Budget(math.MaxInt64)
	for b, err := range p.Batches(ctx, max(plan.start, p.LogStart), p.HighWatermark, &unlimited) {
		switch {
		case err != nil:
			return saved, err
		case b.ProducerID != int64(plan.producer.ID):
			continue
		case b.Control():
			return saved, errChanged
		}
		records, err := b.Decode()
		if err != nil {
			return saved, err
		}
		for _, r := range records {
			if err := out.Encode(backupRecord{"record", b.ProducerEpoch, r}); err != nil {
				return saved, err
			}
		}
		saved.Records += len(records)
		saved.lastSequence = b.LastSequence()
	}
	return saved, out.Encode(saved)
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
