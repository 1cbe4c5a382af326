package outcomes

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// A Checker finds undelivered records for a one-off diagnosis, from intents and kept proof.
type Checker struct {
	client logread.Client
	kept   *proof.Set
	claims claims
}

// NewChecker returns a Checker. kept may be nil.
func NewChecker(client logread.Client, kept *proof.Set) *Checker {
	return &Checker{client: client, kept: kept}
}

// Attach sets the ended hangs and the unreadable proof of a view. Unlike a Finder, it waits for the reads, and it leaves
// out final results other than a loss: old proof would repeat them in every diagnosis.
func (c *Checker) Attach(ctx context.Context, view *lag.View) {
	if c.claims.cluster == "" {
		for _, key := range c.kept.Unsettled() {
			for _, p := range c.kept.Of(key) {
				c.claims.add(placeOf(p), key, view.Ended)
			}
		}
	}
	view.Proof.Unreadable = c.kept.Unreadable()
	c.claims.observe(view)
	if audits := c.claims.queued(); len(audits) > 0 {
		for _, a := range runAudits(ctx, c.client, audits, func(place, proof.Key) *proof.Set { return c.kept }) {
			a.apply(view.Ended)
		}
	}
	view.EndedHangs = slices.DeleteFunc(c.claims.ended(), func(e lag.EndedHang) bool { return e.Result.Final() && e.Result != lag.HangDeleted })
}
