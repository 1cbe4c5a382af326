package setup

import (
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/grant"
)

func TestNeeded(t *testing.T) {
	orders, payments, prefix := grant.Name{Text: "orders"}, grant.Name{Text: "payments"}, grant.Name{Text: "ord", Prefix: true}
	onTopics := func(operation string, names ...grant.Name) allowance {
		return allowance{permission{operation, grant.Topics}, names}
	}
	for _, c := range []struct {
		name          string
		authorization advice.Authorization
		asked, other  allowance
		want          []grant.Name
	}{
		{"a name comes once", advice.KafkaACLs, onTopics("Read", orders, orders), allowance{}, []grant.Name{orders}},
		{"a prefix replaces its names", advice.KafkaACLs, onTopics("Read", orders, prefix, payments), allowance{}, []grant.Name{prefix, payments}},
		{"Read implies Describe", advice.KafkaACLs, onTopics("Describe", orders, payments), onTopics("Read", orders), []grant.Name{payments}},
		{"Read on a prefix implies Describe within it", advice.KafkaACLs, onTopics("Describe", orders), onTopics("Read", prefix), nil},
		{"Read on a name leaves its prefix", advice.KafkaACLs, onTopics("Describe", prefix), onTopics("Read", orders), []grant.Name{prefix}},
		{"Read implies nothing with IAM", advice.IAM, onTopics("Describe", orders), onTopics("Read", orders), []grant.Name{orders}},
		{"Read does not imply DescribeConfigs", advice.KafkaACLs, onTopics("DescribeConfigs", orders), onTopics("Read", orders), []grant.Name{orders}},
		{"DescribeConfigs does not imply Describe", advice.KafkaACLs, onTopics("Describe", orders), onTopics("DescribeConfigs", orders), []grant.Name{orders}},
		{
			"Read on a topic says nothing of a group", advice.KafkaACLs,
			allowance{permission{"Describe", grant.Groups}, []grant.Name{orders}}, onTopics("Read", orders), []grant.Name{orders},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := &Facts{Authorization: c.authorization}
			if got := f.needed(fix{grants: []allowance{c.asked, c.other}}, c.asked); !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}
