package main

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An exporter is one process under measurement.
type exporter struct {
	name    string
	command func(ctx context.Context, brokers, port string) *exec.Cmd
	every   time.Duration // between scrapes; 0 for a single scrape at the end
	plain   bool          // scrape without gzip

	prometheus *prometheus // nil if the benchmark scrapes it
	restarts   bool        // once, at another address, as a replaced pod does
	health     *health     // nil unless its sweeps and reports are checked

	cmd          *exec.Cmd
	url          string
	started, due time.Time
	processes    int     // started so far
	served       float64 // bytes of scrape responses
	mark         usage   // at the start of the measured period

	cpu, kafka   float64 // seconds and bytes per minute
	rss          float64 // peak, in MiB
	series       int
	skipped      []int         // sweeps, by process
	slowest      time.Duration // of the scrapes after the first
	timeLagsFrom time.Duration // since when 99% of time lags are present; 0 if they are not
}

// usage is what a process has used up to some time.
type usage struct {
	at              time.Time
	cpu, kafka, rss float64
}

func (e *exporter) start(ctx context.Context, brokers string) error {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	free.Close()
	_, port, _ := net.SplitHostPort(free.Addr().String())
	e.cmd, e.url, e.started = e.command(ctx, brokers, port), "http://"+free.Addr().String()+"/metrics", time.Now()
	e.processes++
	e.skipped = append(e.skipped, 0)
	e.cmd.Stderr, e.due = os.Stderr, e.started.Add(15*time.Second)
	return e.cmd.Start()
}

// restart replaces the process, and keeps its peak memory and its skipped sweeps.
func (e *exporter) restart(ctx context.Context, brokers string) error {
	last, err := e.usage()
	if err != nil {
		return err
	}
	e.rss = last.rss
	if err := errors.Join(e.scrape(), e.cmd.Process.Kill()); err != nil {
		return err
	}
	_ = e.cmd.Wait() // it reports the kill
	if err := e.start(ctx, brokers); err != nil {
		return err
	}
	return e.prometheus.setTarget(e.url)
}

// usage reads /proc. Kafka traffic is all that the process read and wrote, less its
// scrape responses.
func (e *exporter) usage() (usage, error) {
	u, err := usageOf(e.cmd.Process.Pid)
	if err != nil {
		return usage{}, fmt.Errorf("%s: %w", e.name, err)
	}
	u.kafka -= e.served
	return u, nil
}

func usageOf(pid int) (usage, error) {
	var words []string
	for _, file := range []string{"stat", "io", "status"} {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
		if err != nil {
			return usage{}, err
		}
		words = append(words, strings.Fields(string(text))...)
	}
	if !slices.Contains(words, "VmHWM:") {
		return usage{}, errors.New("the process has exited")
	}
	at := func(i int) float64 { n, _ := strconv.ParseFloat(words[i], 64); return n }
	after := func(key string) float64 { return at(slices.Index(words, key) + 1) }
	const utime, stime, ticksPerSecond = 13, 14, 100
	return usage{time.Now(), (at(utime) + at(stime)) / ticksPerSecond, after("rchar:") + after("wchar:"), after("VmHWM:") / 1024}, nil
}

// finish ends the measured period.
func (e *exporter) finish() error {
	now, err := e.usage()
	minutes := now.at.Sub(e.mark.at).Minutes()
	e.cpu, e.kafka, e.rss = (now.cpu-e.mark.cpu)/minutes, (now.kafka-e.mark.kafka)/minutes, max(e.rss, now.rss)
	if err == nil && e.every == 0 {
		err = e.scrape()
	}
	return err
}

var (
	scraper = &http.Client{Transport: &http.Transport{DisableCompression: true}, Timeout: 5 * time.Minute}
	body    bytes.Buffer // reused, so that growing it does not count as scrape time
)

func (e *exporter) scrape() error {
	req, err := http.NewRequest(http.MethodGet, e.url, nil)
	if err != nil {
		return err
	}
	if !e.plain {
		req.Header.Set("Accept-Encoding", "gzip")
	}
	began := time.Now()
	resp, err := scraper.Do(req)
	if err != nil {
		return fmt.Errorf("%s: %w", e.name, err)
	}
	defer resp.Body.Close()
	body.Reset()
	if _, err := body.ReadFrom(resp.Body); err != nil || resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: status %d, error %v", e.name, resp.StatusCode, err)
	}
	if e.series > 0 {
		e.slowest = max(e.slowest, time.Since(began))
	}
	e.served += float64(body.Len())
	var text io.Reader = &body
	if resp.Header.Get("Content-Encoding") == "gzip" {
		if text, err = gzip.NewReader(text); err != nil {
			return err
		}
	}
	return e.count(text)
}

const skippedSeries = `lso_exporter_sweeps_total{result="skipped"} `

// skippedSweeps returns the sum over the exporter's processes.
func (e *exporter) skippedSweeps() (sum int) {
	for _, n := range e.skipped {
		sum += n
	}
	return sum
}

func (e *exporter) count(text io.Reader) error {
	series, lags, timeLags := 0, 0, 0
	lines := bufio.NewScanner(text)
	for lines.Scan() {
		switch line := lines.Bytes(); {
		case bytes.HasPrefix(line, []byte("#")):
			continue
		case bytes.HasPrefix(line, []byte("kafka_group_partition_hwm_lag{")):
			lags++
		case bytes.HasPrefix(line, []byte("kafka_group_partition_hwm_lag_seconds{")):
			timeLags++
		case bytes.HasPrefix(line, []byte(skippedSeries)):
			skipped, err := strconv.Atoi(string(line[len(skippedSeries):]))
			if err != nil {
				return fmt.Errorf("%s: skipped sweeps: %w", e.name, err)
			}
			e.skipped[e.processes-1] = skipped
		}
		series++
	}
	e.series, e.timeLagsFrom = series, cmp.Or(e.timeLagsFrom, time.Since(e.started))
	if lags == 0 || 100*timeLags < 99*lags {
		e.timeLagsFrom = 0
	}
	return lines.Err()
}
