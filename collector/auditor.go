package collector

import (
	"context"
	"time"

	"github.com/lso-exporter/lso-exporter/collector/internal/audit"
	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Auditor reads the cluster's configuration. With B brokers an audit sends at most
// 6 + 3 B requests, unless one is split for its size. An Auditor may share its client
// with a Sweeper. It is not safe for concurrent use.
type Auditor struct {
	options Options
	brokers *broker.Pool
}

// NewAuditor returns an auditor. It panics if the options are invalid.
func NewAuditor(client Client, options Options) *Auditor {
	o, policy := options.resolve()
	policy.OnRequest = func(api string, id int32, took time.Duration, failure lag.MissKind) {
		o.Observer.Request(api, id, took, failure)
		o.Observer.AuditRequest()
	}
	return &Auditor{o, broker.NewPool(client, policy)}
}

// Audit reads one sample, within the time limits of a sweep.
func (a *Auditor) Audit(ctx context.Context) lag.AuditSample { return a.audit(ctx, lag.Cluster{}) }

// audit is Audit for a known cluster, whose brokers stand in for the seeds.
func (a *Auditor) audit(ctx context.Context, cluster lag.Cluster) lag.AuditSample {
	began, round := a.options.Now(), a.brokers.Begin(ctx)
	round.SetCluster(cluster)
	sample := audit.Read(ctx, round.Caller(broker.Required, broker.Collector(Audits)), a.options.Topics)
	sample.At = a.options.Now()
	a.options.Observer.Collector(Audits, sample.Failure == "" && !round.Errors.Failed(broker.Collector(Audits)), sample.At.Sub(began))
	return sample
}
