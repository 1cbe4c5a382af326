package restore

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/produce"
)

var fixes = map[flaw]string{
	tooOld:   "raise its message.timestamp.before.max.ms (message.timestamp.difference.max.ms before Kafka 3.6)",
	tooNew:   "raise its message.timestamp.after.max.ms (message.timestamp.difference.max.ms before Kafka 3.6)",
	tooLarge: "raise its max.message.bytes",
	keyless:  "it is compacted and the record has no key, so choose another --topic",
}

// These errors ask for no grant, because the principal is often an exporter's, which must stay read-only.
var (
	errTopicACL = fmt.Errorf("%w: pass the --credentials of a principal with the Write ACL on the topic", ErrUnauthorized)
	errIDACL    = fmt.Errorf("%w: pass the --credentials of a principal with the Write ACL on transactional IDs with the prefix %s", ErrUnauthorized, ledger.Prefix)
)

// check adds the warnings and obstacles that concern the records which may be written.
func (r *run) check(ctx context.Context) error {
	written := make(map[string]*destination) // one of each topic
	for _, d := range r.destinations {
		for _, s := range d.saved {
			r.plan.refuse(r.consent(s))
			if r.checkRecords(d, s) {
				r.warnOfTopic(d, s)
				written[d.Topic] = d
			}
		}
	}
	if len(written) == 0 {
		return nil
	}
	for _, d := range written {
		access, err := r.cluster.Access(ctx, d.TopicPartition)
		if err != nil {
			return err
		}
		if access.WriteDenied {
			r.plan.refuse(fmt.Errorf("%w %q", errTopicACL, d.Topic))
		}
	}
	allowed, err := r.writer.MayUse(ctx, new(ledger.Builder).ID())
	if err == nil && !allowed {
		r.plan.refuse(errIDACL)
	}
	return err
}

// consent returns an error if a rewrite would abort committed records that it does not
// copy. Equal records for all of them are what an earlier rewrite leaves, so they suffice.
func (r *run) consent(s *saved) error {
	switch {
	case r.abortDue && s.fate == markedAbort && s.Skipped[OffsetsOpen] > 0:
		return ErrOffsetsOpen
	case !r.abortDue || r.Partial || s.fate != stillOpen:
		return nil
	case s.Skipped[Reprocessed]+s.Skipped[OffsetsOpen] > 0:
		return ErrReprocessed
	case s.Skipped[Unverified] > 0 && s.Records > 0:
		return ErrUnverified
	}
	return nil
}

// checkRecords reports whether any record of a transaction may be written.
func (r *run) checkRecords(d *destination, s *saved) (written bool) {
	seen := make(map[flaw]bool)
	for _, rec := range s.records {
		if !rec.mayGetCopy(r.reason(d, rec)) || seen[rec.flaw] {
			continue
		}
		seen[rec.flaw] = true
		switch rec.flaw {
		case flawless:
		case expired:
			r.plan.warn("Some timestamps are older than the retention.ms of %s (%d). Retention can delete those records at once; raise it first.", s.Topic, d.config.RetentionMs)
			if r.abortDue {
				r.plan.refuse(ErrExpired)
			}
		default:
			r.plan.refuse(fmt.Errorf("%w, such as the one saved from offset %d in %s: %s", ErrRejected, rec.offset, d, fixes[rec.flaw]))
		}
	}
	return len(seen) > 0
}

func (r *run) warnOfTopic(d *destination, s *saved) {
	partitions, _ := r.cluster.Partitions(s.Topic) // the destination was found
	if s.fate == stillOpen && !r.abortDue {
		r.plan.warn("The transaction in %s has not ended. If it commits, or repair commits it, consumers receive both the originals and the copies.", s.backup.TopicPartition())
	}
	if d.config.Compacted {
		r.plan.warn("%s is compacted. If an application updates one of the keys meanwhile, the copies are aborted and written again without it. "+
			"read_uncommitted consumers also receive the aborted copies, so they can end with the old value of that key. Pause the writers if such consumers exist.", s.Topic)
	}
	if d.config.LogAppendTime {
		r.plan.warn("%s uses LogAppendTime, so the broker replaces the saved timestamps.", s.Topic)
	}
	if strings.HasSuffix(s.Topic, "-changelog") {
		r.plan.warn("%s appears to be a Kafka Streams changelog, which the application reads only when it starts. Keep the application stopped until the records are restored. "+
			"If it has resumed since they were aborted, its state lacks them: stop it, delete its local state, restore, and correct the keys that it has updated since.", s.Topic)
	}
	if count := s.backup.PartitionCount; count > 0 && count != len(partitions) {
		r.plan.warn("%s has %d partitions, but the records were saved from one of %d. They keep their partition number, whatever their key.", s.Topic, len(partitions), count)
	}
}

// explain adds the fix to an error.
func explain(err error) error {
	switch {
	case errors.Is(err, kerr.TransactionalIDAuthorizationFailed):
		return errIDACL
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		return errTopicACL
	case errors.Is(err, kerr.InvalidTimestamp):
		return errors.New("the topic rejects the saved timestamps: raise its message.timestamp.before.max.ms or message.timestamp.after.max.ms")
	case errors.Is(err, kerr.MessageTooLarge):
		return errors.New("the topic rejects a batch as too large: " + fixes[tooLarge])
	case produce.Fenced(err):
		return errors.New("another restore or a timeout keeps aborting the transaction: let other runs finish, then run the same command again")
	}
	return err
}
