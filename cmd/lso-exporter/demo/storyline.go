// Package demo runs a workload on a simulated cluster and shows the exporter's views as
// a table. Every kind of incident occurs within a minute or two.
package demo

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/storyline"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/workload"
)

// Play runs the demo workload until ctx is done. It returns setup errors. The
// applications tolerate later errors.
func Play(ctx context.Context, cluster *simbroker.Cluster) error {
	brokers := len(cluster.Brokers())
	s := script{Story: storyline.Of(brokers, cluster.Bootstrap()), cluster: cluster}
	err := s.createTopics(ctx)
	if err == nil {
		err = hang(ctx, cluster, s.LedgerImport)
	}
	if ctx.Err() != nil {
		return nil
	} else if err != nil {
		return err
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	problems := make(chan error, 1)
	tell := func(part func(context.Context) error) {
		running.Go(func() {
			if err := part(ctx); err != nil && ctx.Err() == nil {
				select {
				case problems <- err:
				default:
				}
			}
		})
	}
	for _, app := range s.applications() {
		tell(app.Run)
	}
	tell(s.leave)
	tell(s.settle)
	tell(s.stick)
	if brokers > 1 {
		tell(s.holdFollower)
	}
	select {
	case <-ctx.Done():
		return nil
	case err := <-problems:
		return err
	}
}

// script is the demo workload on one cluster.
type script struct {
	storyline.Story
	cluster *simbroker.Cluster
}

func (s script) createTopics(ctx context.Context) error {
	cl, err := kgo.NewClient(kgo.SeedBrokers(s.cluster.Bootstrap()...), kgo.ClientID("demo"))
	if err != nil {
		return err
	}
	defer cl.Close()
	for _, t := range s.Topics {
		properties := make(map[string]*string)
		if retention, set := s.Retention[t.Name]; set {
			properties["retention.ms"] = new(fmt.Sprint(retention.Milliseconds()))
		}
		_, err := kadm.NewClient(cl).CreateTopic(ctx, int32(t.Partitions), int16(t.Replicas), properties, t.Name)
		if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
			return fmt.Errorf("create topic %s: %w", t.Name, err)
		}
	}
	return nil
}

// applications returns the applications with a steady workload.
func (s script) applications() []workload.App {
	apps := []workload.App{s.Invoicing, s.Bookkeeping, s.Mailer}
	for _, p := range s.Producers {
		apps = append(apps, p)
	}
	for _, c := range s.Consumers {
		apps = append(apps, c)
	}
	return apps
}

// leave leaves transactions open in shipments, after group dispatch has committed.
func (s script) leave(ctx context.Context) error {
	if !wait(ctx, s.Readable) {
		return nil
	}
	return s.CarrierSync.Run(ctx)
}

// settle makes group settlement slow for a while, then fast.
func (s script) settle(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := during(ctx, s.Settlement.SlowFor, s.Settlement.Slow.Run); err != nil {
			return err
		}
		if err := during(ctx, s.Settlement.FastFor, s.Settlement.Fast.Run); err != nil {
			return err
		}
	}
	return nil
}

// stick makes group refunds commit a few offsets and then stop at one record.
func (s script) stick(ctx context.Context) error {
	group := s.Refunds.Reading
	if err := during(ctx, s.Refunds.ReadingFor, group.Run); err != nil {
		return err
	}
	group.Batch, group.Work = 1, 1000*time.Hour
	return group.Run(ctx)
}

// holdFollower periodically stops the followers of audit from fetching.
func (s script) holdFollower(ctx context.Context) error {
	for {
		if !wait(ctx, s.Held.Fetching) {
			return nil
		}
		remove := s.cluster.Install(simbroker.HoldFetches{Topic: s.Held.Topic})
		elapsed := wait(ctx, s.Held.Standing)
		remove()
		if !elapsed {
			return nil
		}
	}
}

// during runs f for d.
func during(ctx context.Context, d time.Duration, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	return f(ctx)
}

// wait waits for d, or until ctx is done. It reports whether d elapsed.
func wait(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C:
		return true
	}
}
