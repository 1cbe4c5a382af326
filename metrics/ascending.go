package metrics

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/lag"
)

// ascending panics unless the key of list[i] is above that of list[i-1]. A duplicate
// object would produce a duplicate series, and Prometheus rejects such a scrape.
func ascending[T any, K int32 | lag.BrokerID | string](what string, list []T, i int, key func(*T) K) {
	if i > 0 && key(&list[i-1]) >= key(&list[i]) {
		panic(fmt.Sprintf("metrics: %s of a view are not in order: %v before %v", what, key(&list[i-1]), key(&list[i])))
	}
}

// ascendingPartitions is ascending for a list that is ordered by topic and partition.
func ascendingPartitions[T any](what string, list []T, i int, key func(*T) (topic string, partition int32)) {
	if i == 0 {
		return
	}
	topicBefore, numberBefore := key(&list[i-1])
	if topic, number := key(&list[i]); topicBefore > topic || topicBefore == topic && numberBefore >= number {
		panic(fmt.Sprintf("metrics: %s of a view are not in order: %s-%d before %s-%d", what, topicBefore, numberBefore, topic, number))
	}
}
