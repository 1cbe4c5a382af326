package repair

import (
	"fmt"
	"slices"
)

// unreadableProofErr returns why an empty plan is no evidence, if kept proof that can concern it is unreadable.
// A range is the way to check the transaction of such proof, so it gets no error.
func (p *Plan) unreadableProofErr() error {
	req := p.request
	if len(p.Transactions) > 0 || len(req.Ranges) > 0 {
		return nil
	}
	for _, u := range req.Kept.Unreadable() {
		step := "make it readable, or remove it"
		if h := u.Hang; h.Topic != "" {
			if !req.wantsProducer(h.ProducerID) || len(req.Topics) > 0 && !slices.Contains(req.Topics, h.Topic) {
				continue
			}
			step = fmt.Sprintf("make it readable, or check its transaction with --range %s:%d:%d before you remove it", h.Topic, h.Partition, h.Start)
		}
		return fmt.Errorf("the unreadable proof in %q may show undelivered records: %s", u.Source, step)
	}
	return nil
}
