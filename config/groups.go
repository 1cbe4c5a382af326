package config

import (
	"regexp"
	"time"
)

// GroupStates is how it is found out what groups are doing.
type GroupStates struct {
	// StillAfter is for how long a commit must not have moved for the group to
	// stand still.
	StillAfter time.Duration
	// ReadUncommitted matches the groups that are known to read uncommitted;
	// nil for none.
	ReadUncommitted *regexp.Regexp
	// ReadableLag looks into the logs behind groups that stand still.
	ReadableLag bool
	// TimeIndex asks brokers when records were appended that the exporter has
	// not seen coming.
	TimeIndex bool
	// PendingCommits asks for commits in transactions that have not ended.
	PendingCommits bool
}

var groupSettings = []setting{
	duration("groups.still_after", "groups.still-after", "How long a group's commit must not have moved, with something to read all the time, for the group to stand still. Longer than the commit intervals.",
		func(c *Config) *time.Duration { return &c.GroupStates.StillAfter }, time.Second, 24*time.Hour),
	expression("groups.read_uncommitted", "groups.read-uncommitted", "Groups that are known to read uncommitted: they are judged by the high watermark, and never called blocked. Of others the exporter finds it out when they commit above the last stable offset.",
		func(c *Config) **regexp.Regexp { return &c.GroupStates.ReadUncommitted }, false),
	boolean("groups.readable_lag", "groups.readable-lag", "Look whether there is anything to read for groups that stand still, with one Fetch a broker and sweep at most, only while there are such. Needs the right to read the topics. Without it a stopped group is called undetermined.",
		func(c *Config) *bool { return &c.GroupStates.ReadableLag }),
	boolean("groups.time_index", "groups.time-index", "Ask brokers when records were appended that were there before the exporter, with 4 requests a broker and sweep at most, only while that is not known. Without it a lag has no age until a group has read up to where the log ended when the exporter began.",
		func(c *Config) *bool { return &c.GroupStates.TimeIndex }),
	boolean("groups.pending_commits", "groups.pending-commits", "Ask for offset commits in transactions that have not ended, with one request a broker and sweep at most, only while a transaction is open on the partition of `__consumer_offsets` that keeps the group.",
		func(c *Config) *bool { return &c.GroupStates.PendingCommits }),
}

func defaultGroupStates() GroupStates {
	return GroupStates{StillAfter: time.Minute, ReadableLag: true, TimeIndex: true, PendingCommits: true}
}
