package monitor

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
)

// disabledCollectors returns the disabled collectors that a healthy report needs.
func disabledCollectors(c config.Collectors) []string {
	var names []string
	if !c.Offsets {
		names = append(names, "offsets")
	}
	if !c.Groups {
		names = append(names, "groups")
	}
	if !c.Transactions {
		names = append(names, "transactions")
	}
	return names
}

// likelyFilter returns the regular expression that was probably meant by a glob, a
// list or a prefix. It returns "" if it has no guess.
func likelyFilter(f config.Filter) string {
	written := strings.TrimSuffix(strings.TrimPrefix(f.Include.String(), "^(?s:"), ")$")
	if f.All() || strings.ContainsAny(written, `\[({`) {
		return ""
	}
	likely := strings.NewReplacer(".*", ".*", "*", ".*", "%", ".*", ", ", "|", ",", "|", ";", "|", " ", "|").Replace(written)
	switch {
	case likely != written:
		return likely
	case strings.ContainsAny(written, "*+|$"):
		return ""
	}
	return written + ".*"
}

// checkIDs tells the watch which of the requested transactional IDs do not exist.
func (d Diagnosis) checkIDs(ctx context.Context, c config.Config, watch *diagnose.Watch) error {
	if len(d.TransactionalIDs) == 0 || watch.Report().Cluster.Brokers == 0 {
		return nil
	}
	admin, closeAdmin, err := NewAdmin(c, func(string) {}) // the sweeps have printed the warnings
	if err != nil {
		return err
	}
	defer closeAdmin()
	ctx, cancel := context.WithTimeout(ctx, evidenceTimeout)
	defer cancel()
	// Listing, unlike FindCoordinator, does not create __transaction_state.
	listed, err := admin.ListTransactions(ctx, nil, nil)
	for _, id := range d.TransactionalIDs {
		if _, found := listed[id]; !found {
			watch.IDNotFound(id, cmp.Or(err, errors.New("it does not exist, or the Describe ACL on it is missing")))
		}
	}
	return nil
}
