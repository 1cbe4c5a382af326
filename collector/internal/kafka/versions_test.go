package kafka

import (
	"context"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// Every vendor that offers an API offers a supported version of it. Data is
// missing only if the whole API is, as docs/reference/compatibility.md lists.
func TestVersionsOfVendors(t *testing.T) {
	newer := []kmsg.Key{kmsg.ConsumerGroupDescribe, kmsg.ShareGroupDescribe, kmsg.StreamsGroupDescribe, kmsg.DescribeShareGroupOffsets}
	lacks := map[string][]kmsg.Key{
		"kafka-2.8":  {kmsg.ListTransactions, kmsg.DescribeTransactions},
		"event-hubs": {kmsg.DescribeProducers, kmsg.ListTransactions, kmsg.DescribeTransactions, kmsg.DescribeACLs, kmsg.DescribeLogDirs, kmsg.OffsetForLeaderEpoch},
	}
	for _, vendor := range wire.VendorNames() {
		v, _ := wire.VendorNamed(vendor)
		for key, a := range versions {
			offered, known := v.Versions[key.Int16()]
			switch {
			case known && (offered.Max < a.min || offered.Min > a.max):
				t.Errorf("%s offers %s in versions %d to %d, of which none from %d to %d can be used", vendor, key.Name(), offered.Min, offered.Max, a.min, a.max)
			case known == slices.Contains(lacks[vendor], key) && !slices.Contains(newer, key):
				t.Errorf("%s offers %s: %v", vendor, key.Name(), known)
			}
		}
	}
}

type echoClient struct{ Client }

func (echoClient) Request(_ context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	return req.ResponseKind(), nil
}

func TestVersionsOfInProcessRequests(t *testing.T) {
	lowest, highest := VersionLimits()
	for key, a := range versions {
		req := key.Request()
		if _, err := Do(t.Context(), echoClient{}, 1, req); err != nil {
			t.Fatal(err)
		}
		low, _ := lowest.LookupMaxKeyVersion(key.Int16())
		high, _ := highest.LookupMaxKeyVersion(key.Int16())
		if req.GetVersion() != a.max || low != a.min || high != a.max || a.max > req.MaxVersion() {
			t.Errorf("%s: version %d between %d and %d, want %d between %d and %d, kmsg knows %d",
				key.Name(), req.GetVersion(), low, high, a.max, a.min, a.max, req.MaxVersion())
		}
	}
}
