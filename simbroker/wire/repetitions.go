package wire

// topicKey is a topic as a request names it.
type topicKey struct {
	name string
	id   [16]byte
}

// lastOfEach deduplicates a request's topics as Kafka's map by partition does.
// A partition's last entry takes the position of its first, and topics without
// partitions are dropped. open and number access a topic's and a partition's
// fields. The request is not modified.
func lastOfEach[T, P any](topics []T, open func(*T) (topicKey, *[]P), number func(*P) int32) []T {
	if len(topics) == 1 {
		if _, partitions := open(&topics[0]); len(*partitions) == 1 {
			return topics
		}
	}
	var distinct []T
	indexes := make(map[topicKey]int)
	places := make(map[place]int) // by the topic's index and the partition's number
	for i := range topics {
		key, partitions := open(&topics[i])
		if len(*partitions) == 0 {
			continue
		}
		at, known := indexes[key]
		if !known {
			at = len(distinct)
			indexes[key], distinct = at, append(distinct, topics[i])
		}
		_, into := open(&distinct[at])
		if !known {
			*into = make([]P, 0, len(*partitions))
		}
		for j, p := range *partitions {
			numbered := place{at, int(number(&(*partitions)[j]))}
			if k, twice := places[numbered]; twice {
				(*into)[k] = p
				continue
			}
			places[numbered] = len(*into)
			*into = append(*into, p)
		}
	}
	return distinct
}
