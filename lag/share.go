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
			// Start offsets are read after the high watermarks, so they can be above them.
			if read := partitionOf(topic, p.Partition); read != nil && offsetOf(read.HighWatermark).known {
				p.Start.value = min(p.Start.value, offsetOf(read.HighWatermark).value)
			}
			commits.Partitions = append(commits.Partitions, Commit{p.Partition, p.Start})
		}
		copied.Commits = append(copied.Commits, commits)
	}
	return &copied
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
