package kafka

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Splittable returns the number of items (partitions, groups, IDs or resources) in
// a request, and a function that builds the request for items [from, to). A request
// that cannot be split has one item.
func Splittable(req kmsg.Request) (items int, slice func(from, to int) kmsg.Request) {
	switch r := req.(type) {
	case *kmsg.ListOffsetsRequest:
		return splitPartitions(r.Topics,
			func(t *kmsg.ListOffsetsRequestTopic) *[]kmsg.ListOffsetsRequestTopicPartition { return &t.Partitions },
			func(part []kmsg.ListOffsetsRequestTopic) kmsg.Request {
				return OffsetQuery(part).Request(r.ReplicaID, r.IsolationLevel)
			})
	case *kmsg.DescribeProducersRequest:
		return splitPartitions(r.Topics,
			func(t *kmsg.DescribeProducersRequestTopic) *[]int32 { return &t.Partitions },
			func(part []kmsg.DescribeProducersRequestTopic) kmsg.Request {
				return &kmsg.DescribeProducersRequest{Topics: part}
			})
	case *kmsg.OffsetFetchRequest:
		return len(r.Groups), func(i, j int) kmsg.Request { return OffsetFetch(r.Groups[i:j], r.RequireStable) }
	case *kmsg.DescribeGroupsRequest:
		return len(r.Groups), func(i, j int) kmsg.Request { return &kmsg.DescribeGroupsRequest{Groups: r.Groups[i:j]} }
	case *kmsg.ConsumerGroupDescribeRequest:
		return len(r.Groups), func(i, j int) kmsg.Request { return &kmsg.ConsumerGroupDescribeRequest{Groups: r.Groups[i:j]} }
	case *kmsg.DescribeTransactionsRequest:
		return len(r.TransactionalIDs), func(i, j int) kmsg.Request {
			return &kmsg.DescribeTransactionsRequest{TransactionalIDs: r.TransactionalIDs[i:j]}
		}
	case *kmsg.DescribeConfigsRequest:
		return len(r.Resources), func(i, j int) kmsg.Request { return &kmsg.DescribeConfigsRequest{Resources: r.Resources[i:j]} }
	}
	return 1, func(int, int) kmsg.Request { return req }
}

// splitPartitions implements Splittable for requests that nest partitions in topics.
func splitPartitions[T, P any](topics []T, partitions func(*T) *[]P, build func([]T) kmsg.Request) (int, func(from, to int) kmsg.Request) {
	items := 0
	for i := range topics {
		items += len(*partitions(&topics[i]))
	}
	return items, func(from, to int) kmsg.Request {
		var part []T
		for _, topic := range topics {
			all := *partitions(&topic)
			if i, j := max(from, 0), min(to, len(all)); i < j {
				*partitions(&topic) = all[i:j]
				part = append(part, topic)
			}
			from, to = from-len(all), to-len(all)
		}
		return build(part)
	}
}
