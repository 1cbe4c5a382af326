package main

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// copies is how many exporters of one kind run at once. The load of one would vanish in the
// variation of the workload's.
const copies = 10

// realCluster sends a workload's requests to Kafka.
type realCluster struct{ client *kgo.Client }

func (c realCluster) RequestAs(ctx context.Context, _ string, broker kafka.BrokerID, req kmsg.Request) (kmsg.Response, error) {
	return c.client.Broker(int(broker)).RetriableRequest(ctx, req)
}

func (realCluster) Now() time.Time { return time.Now() }

// compareBrokerLoad measures what exporters cost the brokers of a real cluster with workload D.
func compareBrokerLoad(ctx context.Context) error {
	versions := kversion.V3_0_0() // the workload uses transaction protocol 1
	versions.SetMaxKeyVersion(kmsg.FindCoordinator.Int16(), 3)
	versions.SetMaxKeyVersion(kmsg.JoinGroup.Int16(), 3)
	versions.SetMaxKeyVersion(kmsg.SyncGroup.Int16(), 3)
	kafkaClient, err := kgo.NewClient(kgo.SeedBrokers(*realKafka), kgo.MaxVersions(versions), kgo.RequestTimeoutOverhead(time.Minute))
	if err != nil {
		return err
	}
	defer kafkaClient.Close()
	w := &transactional{client: client{realCluster{kafkaClient}, time.Sleep}, count: *applications, checkpoints: time.Minute}
	if err := w.fill(); err != nil {
		return err
	}
	none := func() *exporter { return nil }
	compact := func() *exporter { return ours("compact", scrapeInterval, "--granularity=compact") }
	kinds := []func() *exporter{none, compact, none}
	if *kminion != "" {
		kinds = append(kinds, func() *exporter { return peerKminion("kminion", scrapeInterval) }, none)
	}
	if err := drive(ctx, w, nil, *onKafka); err != nil { // the JVMs compile the workload's paths
		return err
	}
	names, load := make([]string, len(kinds)), make([]float64, len(kinds))
	for i, kind := range kinds {
		var exporters []*exporter
		for range copies {
			if e := kind(); e != nil {
				exporters, names[i] = append(exporters, e), e.name
			}
		}
		if load[i], err = brokerLoad(ctx, w, exporters); err != nil {
			return err
		}
	}
	fmt.Printf("| exporter | brokers' CPU s/min before | with %d exporters | after | per exporter |\n|---|--:|--:|--:|--:|\n", copies)
	for i := 1; i < len(kinds); i += 2 {
		fmt.Printf("| %s | %.1f | %.1f | %.1f | %.2f |\n", names[i], load[i-1], load[i], load[i+1], (load[i]-(load[i-1]+load[i+1])/2)/copies)
	}
	return nil
}

// brokerLoad returns the brokers' CPU seconds per minute while exporters run. It leaves out their
// first minutes, in which they learn the cadences.
func brokerLoad(ctx context.Context, w workload, exporters []*exporter) (float64, error) {
	const learning = 90 * time.Second
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, e := range exporters {
		if err := cmp.Or(drive(ctx, w, nil, tick/copies), e.start(ctx, *realKafka)); err != nil {
			return 0, err
		}
		defer func() { cancel(); _ = e.cmd.Wait() }() // it reports the kill
	}
	if len(exporters) > 0 {
		if err := drive(ctx, w, exporters, learning); err != nil {
			return 0, err
		}
	}
	began := time.Now()
	before, err := brokerCPU()
	if err != nil {
		return 0, err
	}
	if err := drive(ctx, w, exporters, *onKafka); err != nil {
		return 0, err
	}
	after, err := brokerCPU()
	return (after - before) / time.Since(began).Minutes(), err
}

func brokerCPU() (seconds float64, err error) {
	for text := range strings.SplitSeq(*brokerPIDs, ",") {
		pid, err := strconv.Atoi(text)
		if err != nil {
			return 0, fmt.Errorf("invalid -kafka-pids %q: must be process IDs separated by commas", *brokerPIDs)
		}
		used, err := usageOf(pid)
		if err != nil {
			return 0, fmt.Errorf("broker process %d: %w", pid, err)
		}
		seconds += used.cpu
	}
	return seconds, nil
}
