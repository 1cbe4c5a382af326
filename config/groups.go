package config

import (
	"regexp"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
)

// GroupStates configures how group states are determined.
type GroupStates struct {
	// StillAfter is how long a group may have records to read without committing before
	// it is stopped.
	StillAfter time.Duration
	// CommitIntervals replaces the learned commit interval of matching groups.
	CommitIntervals Cadences
	// ReadUncommitted matches the groups that use read_uncommitted; nil for none.
	ReadUncommitted *regexp.Regexp
	// CommitsLastRecord matches the groups that commit the offset of their last processed
	// record instead of the next one; nil for none.
	CommitsLastRecord *regexp.Regexp
	// ReadsPartially matches the groups without members that omit partitions on purpose; nil
	// for none.
	ReadsPartially *regexp.Regexp
	// ReadableLag fetches records to check whether a waiting group has anything to read.
	ReadableLag bool
	// TimeIndex looks up the timestamps of records written before the exporter started.
	TimeIndex bool
	// PendingCommits requests the offset commits in open transactions.
	PendingCommits bool
	// MemberLag exports the lag of each consumer instance.
	MemberLag bool

	// written holds the patterns of which each regular expression is the union.
	written struct{ readUncommitted, commitsLastRecord, readsPartially patterns }
}

// patterns are regular expressions as the operator wrote them.
type patterns []*regexp.Regexp

// groupAlternatives declares a regular expression for groups that also keeps its alternatives apart.
func groupAlternatives(key, flag, help string, fields func(*GroupStates) (**regexp.Regexp, *patterns)) setting {
	s := expression(key, flag, help, func(c *Config) **regexp.Regexp {
		union, _ := fields(&c.GroupStates)
		return union
	}, false)
	setUnion := s.set
	s.set = func(c *Config, texts []string) error {
		var parsed patterns
		for _, text := range texts {
			if re, err := wholeName(text); err == nil && text != "" { // setUnion reports the error
				parsed = append(parsed, re)
			}
		}
		_, written := fields(&c.GroupStates)
		*written = parsed
		return setUnion(c, texts)
	}
	return s
}

var groupSettings = []setting{
	duration("groups.still_after", "groups.still-after", "How long a group may have records to read without committing before it is stopped. Learned cadence extends it, unless it is below the default.",
		func(c *Config) *time.Duration { return &c.GroupStates.StillAfter }, time.Second, 24*time.Hour),
	cadences("groups.commit_intervals", "groups.commit-intervals", "Commit intervals that replace the learned ones. Each entry is a regular expression for group names and a duration, such as `flink-.* 10m`. The first matching entry applies. The group is stopped after 1.5 times that duration.",
		func(c *Config) *Cadences { return &c.GroupStates.CommitIntervals }),
	groupAlternatives("groups.read_uncommitted", "groups.read-uncommitted", "Groups known to use read_uncommitted. They are measured against the high watermark and are never blocked. Others are detected when they commit above the last stable offset.",
		func(g *GroupStates) (**regexp.Regexp, *patterns) {
			return &g.ReadUncommitted, &g.written.readUncommitted
		}),
	groupAlternatives("groups.commits_last_record", "groups.commits-last-record", "Groups that commit the offset of their last processed record instead of the next one. That record does not count as unread, but any further one does.",
		func(g *GroupStates) (**regexp.Regexp, *patterns) {
			return &g.CommitsLastRecord, &g.written.commitsLastRecord
		}),
	groupAlternatives("groups.reads_partially", "groups.reads-partially", "Groups without members that read only some partitions of their topics on purpose. Partitions on which they have never committed are ignored.",
		func(g *GroupStates) (**regexp.Regexp, *patterns) {
			return &g.ReadsPartially, &g.written.readsPartially
		}),
	boolean("groups.readable_lag", "groups.readable-lag", "Fetch records to check whether a waiting group has anything to read. Needs the Read ACL on the topics. Without it, a stopped group pages only if its lag grows, and otherwise gets at most a ticket.",
		func(c *Config) *bool { return &c.GroupStates.ReadableLag }),
	boolean("groups.time_index", "groups.time-index", "Look up the timestamps of records written before the exporter started. Without it, time lag is absent until a group has read past those records.",
		func(c *Config) *bool { return &c.GroupStates.TimeIndex }),
	boolean("groups.pending_commits", "groups.pending-commits", "Look for offset commits in open transactions.",
		func(c *Config) *bool { return &c.GroupStates.PendingCommits }),
	boolean("groups.member_lag", "groups.member-lag", "Export the lag of each consumer instance, by client ID and host. That is three series for each instance and topic, and each deployment creates new ones.",
		func(c *Config) *bool { return &c.GroupStates.MemberLag }),
}

func defaultGroupStates() GroupStates {
	return GroupStates{StillAfter: defaults.StillAfter, ReadableLag: true, TimeIndex: true, PendingCommits: true}
}
