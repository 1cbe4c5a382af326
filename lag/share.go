package lag

// positions returns the group with its positions as Commits. A share group commits nothing,
// but its start offsets mean the same: every record below them is processed.
func (g *Group) positions(s *Sample) *Group {
	shares, known := g.Shares.Get()
	if !known {
		return g
	}
	copied := *g
	copied.CommitsRead, copied.Commits = true, nil
	for _, share := range shares {
		commits, topic := TopicCommits{Topic: share.Topic}, s.topic(share.Topic)
		for _, p := range share.Partitions {
			if !p.Start.known || topic == nil {
				continue
			}
			if read := partitionOf(topic, p.Partition); read != nil && offsetOf(read.HighWatermark).known {
				// Start offsets are read after the high watermarks, so they can be above them. The
				// stored one also trails the last acknowledgement, which only the lag includes.
				if end := offsetOf(read.HighWatermark).value; p.Start.value > end || p.Lag == Known[Count](0) {
					p.Start.value = end
				}
			}
			commits.Partitions = append(commits.Partitions, Commit{p.Partition, p.Start})
		}
		copied.Commits = append(copied.Commits, commits)
	}
	return &copied
}

// limitShareLags lowers each lag to the coordinator's figure, which omits the acknowledged
// records above the start offset.
func (g *GroupView) limitShareLags() {
	reported := make(map[topicPartition]Optional[Count], len(g.Shares))
	for _, share := range g.Shares {
		reported[topicPartition{share.Topic, share.Partition}] = share.Lag
	}
	for _, t := range g.ShareTopics {
		for i := range t.Partitions {
			row := &t.Partitions[i]
			if most, known := reported[topicPartition{t.Topic, row.Partition}].Get(); known {
				row.LSOLag.value, row.HWMLag.value = min(row.LSOLag.value, most), min(row.HWMLag.value, most)
			}
		}
	}
}

// setShares copies a share group's offsets.
func (g *GroupView) setShares(of *Group) {
	shares, _ := of.Shares.Get()
	for i := range shares {
		for _, p := range shares[i].Partitions {
			g.Shares = append(g.Shares, ShareView{shares[i].Topic, p})
		}
	}
}

// AllTopics yields the group's Topics, ShareTopics and UncommittedTopics.
func (g *GroupView) AllTopics(yield func(*GroupTopicView) bool) {
	for _, topics := range [][]GroupTopicView{g.Topics, g.ShareTopics, g.UncommittedTopics} {
		for i := range topics {
			if !yield(&topics[i]) {
				return
			}
		}
	}
}

// AllPartitions yields the topic's Partitions and Uncommitted.
func (t *GroupTopicView) AllPartitions(yield func(*GroupPartitionView) bool) {
	for _, rows := range [][]GroupPartitionView{t.Partitions, t.Uncommitted} {
		for i := range rows {
			if !yield(&rows[i]) {
				return
			}
		}
	}
}
