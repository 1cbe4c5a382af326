package monitor

import (
	"iter"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/outcomes"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// outcomeOptions returns how the outcomes of hanging transactions are read.
func (m *Monitor) outcomeOptions() outcomes.Options {
	c := m.config
	if !c.Transactions.Outcomes {
		return outcomes.Options{}
	}
	return outcomes.Options{
		Directory: proof.Directory(c.Transactions.ProofDirectory), Warn: m.warn, Found: m.logOutcome, Ended: m.logEnd,
		Connect: m.secondClient(c),
	}
}

// secondClient returns a function that creates a client beside that of the sweeps, so that a long read delays
// no sweep. That client cannot write either.
func (m *Monitor) secondClient(c config.Config) func() (logread.Client, func(), error) {
	return func() (logread.Client, func(), error) {
		kafka, err := NewKafka(c, func(string) {}) // the sweeps' client has logged the warnings
		if err != nil {
			return nil, nil, err
		}
		return collector.Observed(kafka, m.pipeline.Exposition().Self.Request), kafka.Close, nil
	}
}

func (m *Monitor) logOutcome(key proof.Key, e lag.Evidence) {
	line := m.logger.Info().Str("topic", key.Topic).Int32("partition", key.Partition).Int64("start_offset", key.StartOffset).
		Int64("producer_id", key.ProducerID).Str("outcome", string(e.Summary()))
	if e.Summary() == lag.OutcomeUnknown {
		line = line.Str("reason", string(e.Reason))
	}
	line.Strs("evidence", e.Facts).Msg("outcome of a hanging transaction")
}

func (m *Monitor) logEnd(e lag.EndedHang) {
	level, message := zerolog.InfoLevel, "a hanging transaction has ended"
	switch e.Result {
	case lag.HangUndelivered:
		level, message = zerolog.ErrorLevel, "committed records were aborted"
	case lag.HangDeleted:
		level, message = zerolog.ErrorLevel, "undelivered records were deleted"
	case lag.HangExposed:
		level, message = zerolog.ErrorLevel, "aborted records were committed"
	case lag.HangUnproven, lag.HangOffsetsAborted:
		level = zerolog.WarnLevel
	}
	line := m.logger.WithLevel(level).Str("topic", e.Topic).Int32("partition", e.Partition).Int64("start_offset", int64(e.Start)).
		Int64("producer_id", e.ProducerID).Str("transactional_id", e.TransactionalID).Str("result", string(e.Result))
	if e.Result != lag.HangMarked {
		line = line.Int64("first_offset", int64(e.First)).Int64("last_offset", int64(e.Last))
	}
	line.Msg(message)
}

// proofs returns the encoded proofs on the hangs of a topic and partition. An empty topic and
// a negative partition select all.
func (m *Monitor) proofs(topic string, partition int32) iter.Seq[[]byte] {
	return m.pipeline.Outcomes.Proofs(func(key proof.Key) bool {
		return (topic == "" || key.Topic == topic) && (partition < 0 || key.Partition == partition)
	})
}

// attachedEvidence returns the evidence that the blockers of a view carry.
func attachedEvidence(view *lag.View) map[*lag.Blocker]lag.Evidence {
	found := make(map[*lag.Blocker]lag.Evidence)
	for _, p := range view.AllPartitions {
		if b := p.Blocker; b != nil && b.Evidence != nil {
			found[b] = *b.Evidence
		}
	}
	return found
}
