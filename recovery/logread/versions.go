package logread

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/manual"
)

// firstRelease has the Kafka release that added an API, or its lowest usable version.
var firstRelease = map[kmsg.Key]string{
	kmsg.ListOffsets:          "2.1",
	kmsg.OffsetForLeaderEpoch: "2.1",
	kmsg.DescribeProducers:    "2.8",
	kmsg.ListTransactions:     "3.0",
	kmsg.DescribeTransactions: "3.0",
}

// explainMissing adds the name of a missing API to an error, and the release that has it.
func explainMissing(key kmsg.Key, err error) error {
	release, known := firstRelease[key]
	switch {
	case !errors.Is(err, collector.ErrAPIMissing):
		return err
	case !known:
		return fmt.Errorf("%w (%s)", err, key.Name())
	case key == kmsg.DescribeProducers: // no transaction can be found without it
		return fmt.Errorf("%w: %s needs Kafka %s or later; without it, save the records with inspect and use Kafka's own tools, as described in %s",
			err, key.Name(), release, manual.URL("runbooks/hanging-transaction.md#with-kafkas-own-tools"))
	}
	return fmt.Errorf("%w: %s needs Kafka %s or later", err, key.Name(), release)
}
