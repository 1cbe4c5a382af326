package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// What Prometheus remembers of cluster B.
const (
	pastGroups     = 1000
	limitsPerGroup = 3
	// pausingGroups are jobs, or stop at night. Each has two limits on each of its topics.
	pausingGroups  = pastGroups / 10
	limitsPerPause = 2
	// pastExporters have each left their own limits on pauses. The exporter was replaced once in that day.
	pastExporters = 2
	// clearedOffsets is the most that an exporter has for idle partitions.
	clearedOffsets = 1000
)

const (
	day = 24 * time.Hour
	// renewedWithin is a little longer than the rules look back for pauses and cleared offsets. A whole day
	// of those series would only delay the start.
	renewedWithin = 3 * time.Hour
)

// A pastSeries has had one value until an end.
type pastSeries struct {
	name             string // with its labels
	value            int64
	length, interval time.Duration
	end              time.Time
}

// dayOf returns the series that a rule file looks far back at. Rules record theirs once a minute.
func dayOf(rules []byte, end time.Time) []pastSeries {
	all := []pastSeries{{`lso_exporter_last_sweep_success{job="exporter",instance="earlier"}`, 1, day, scrapeInterval, end}}
	for n := range pastGroups * limitsPerGroup {
		all = append(all, pastSeries{fmt.Sprintf(`lso_exporter:limit{group="past",subject="past/%d"}`, n), 1, day, time.Minute, end})
	}
	if !bytes.Contains(rules, []byte("lso_exporter:limit_seen")) {
		return all // a release that remembers no pauses
	}
	var seen []pastSeries // OpenMetrics wants each metric's series together
	remember := func(labels, onlyOfLimit string) {
		all = append(all, pastSeries{"lso_exporter:limit{" + labels + onlyOfLimit + "}", 1, renewedWithin, time.Minute, end})
		seen = append(seen, pastSeries{"lso_exporter:limit_seen{" + labels + "}", end.Unix(), renewedWithin, time.Minute, end})
	}
	for n := range pausingGroups * groupTopics * limitsPerPause {
		for exporter := range pastExporters {
			remember(fmt.Sprintf(`group="past",subject="pause/%d",started="%d"`, n, exporter), fmt.Sprintf(`,pause="pause/%d"`, n))
		}
	}
	for n := range clearedOffsets {
		remember(fmt.Sprintf(`group="past",subject="cleared/%d"`, n), "")
	}
	return append(all, seen...)
}

// backfill writes series into the storage of the Prometheus in a folder.
func backfill(ctx context.Context, dir string, all []pastSeries) error {
	file, err := os.Create(filepath.Join(dir, "past.txt"))
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	w := bufio.NewWriter(file)
	for _, s := range all {
		for at := s.end.Add(-s.length); at.Before(s.end); at = at.Add(s.interval) {
			fmt.Fprintln(w, s.name, s.value, at.Unix())
		}
	}
	fmt.Fprintln(w, "# EOF")
	if err := errors.Join(w.Flush(), file.Close()); err != nil {
		return err
	}
	output, err := exec.CommandContext(ctx, "promtool", "tsdb", "create-blocks-from", "openmetrics", "--max-block-duration=18h", "--quiet",
		file.Name(), filepath.Join(dir, "data")).CombinedOutput()
	if err != nil {
		return fmt.Errorf("promtool: %w: %s", err, output)
	}
	return nil
}
