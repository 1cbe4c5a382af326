package restore

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/lso-exporter/lso-exporter/recovery/backup"
)

// selection returns the transactions that the request selects.
func (req Request) selection(clusterID string) ([]*saved, error) {
	var all []*saved
	for _, t := range req.Transactions {
		switch {
		case !req.selectsSource(t):
			continue
		case t.ClusterID != clusterID && req.Topic == "":
			return nil, fmt.Errorf("the backup is from cluster %q, but this is %q: check the bootstrap servers, or name the destination with --topic", t.ClusterID, clusterID)
		case req.Topic != "" && len(all) > 0 && all[0].SourceTopic != t.Topic:
			return nil, errors.New("the backup has several topics: select the one for --topic with --source-topic")
		}
		all = append(all, &saved{backup: t, Item: &Item{
			SourceTopic: t.Topic,
			Topic:       cmp.Or(req.Topic, t.Topic),
			Partition:   t.Partition,
			ProducerID:  t.ProducerID,
			StartOffset: t.StartOffset,
			Boundary:    t.Boundary,
		}})
	}
	if len(all) == 0 {
		return nil, errors.New("the backup has no transaction in --source-topic, --source-partition and --producer-id: run without them to list its content")
	}
	return all, nil
}

func (req Request) selectsSource(t *backup.Transaction) bool {
	if partition, restricted := req.SourcePartition.Get(); restricted && t.Partition != partition {
		return false
	}
	if producer, restricted := req.ProducerID.Get(); restricted && t.ProducerID != producer {
		return false
	}
	return req.SourceTopic == "" || t.Topic == req.SourceTopic
}

func (req Request) selectsOffset(offset int64) bool {
	to, limited := req.To.Get()
	return offset >= req.From.OrZero() && (!limited || offset <= to)
}
