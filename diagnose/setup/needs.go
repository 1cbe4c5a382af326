package setup

import (
	"cmp"
	"slices"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/grant"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// A need is something that a page depends on.
type need struct {
	// manual names it in the manual's table. It is empty for a need that only the report explains.
	manual string
	check  func(*Facts) gap
}

var describeTopics = &need{"Describe on topics", func(f *Facts) gap {
	visible := f.topicsInSweep().gap(permission{"Describe", grant.Topics}, "topics")
	if visible.result == Partly && !f.Config.Topics.Named() {
		visible.steps = []string{"If this exporter is for one team, limit topics.include to its topics. It then needs no others."}
	}
	return worst(visible, f.readsOffsets(), f.knowsHidden(grant.Topics, f.TopicNames))
}}

// topicsInSweep adds what the sweep has read of the topics to the probes' answer.
func (f *Facts) topicsInSweep() Answer {
	answer := f.Topics
	answer.Allowed += len(f.WatchedTopics())
	answer.Denied = slices.Clone(answer.Denied)
	for _, topic := range f.View.Hidden {
		answer.Denied = append(answer.Denied, grant.Name{Text: topic})
	}
	for _, m := range f.View.Missed {
		if m.Kind == lag.MissUnauthorized && m.Topic != "" { // a group's topic
			answer.Denied = append(answer.Denied, grant.Name{Text: m.Topic})
		}
	}
	return answer
}

// readsOffsets requires that the sweep has read every partition that it should.
func (f *Facts) readsOffsets() gap {
	switch unread := f.View.PartitionCount() - f.View.PartitionsRead(); {
	case len(f.WatchedTopics()) == 0 && f.Config.Scope.TransactionalIDs != nil:
		return lack(Unknown, "the scope has seen no open transaction yet", "Pass --exporter to ask an exporter that has run for a while.")
	case len(f.WatchedTopics()) == 0:
		return lack(Unknown, "no topic is watched yet", "Check topics.include and the scope, or run the check again once a topic is in use.")
	case unread > 0 && (everyPartition.check(f).result == Page || !f.View.Complete()):
		return lack(Unknown, "the last sweep could not read "+text.Count(unread, "partition"), findErrors)
	}
	return met
}

var describeGroups = &need{"Describe on groups", func(f *Facts) gap {
	switch {
	case !f.Config.Collectors.Groups:
		return turnedOff("collectors.groups")
	case f.Config.Scope.Kind == config.ScopeTransactionalID:
		return lack(Off, "the scope transactional-id has no groups", useStandalone)
	}
	visible := f.groupsInSweep().gap(permission{"Describe", grant.Groups}, "groups")
	if visible.result == Partly && !f.Config.Groups.Named() {
		visible.steps = []string{"If this exporter is for one team, limit groups.include to its groups. It then needs no others."}
	}
	visible = worst(visible, f.knowsHidden(grant.Groups, f.GroupNames))
	selectsNone := slices.ContainsFunc(f.View.Unmatched, func(u lag.Unmatched) bool { return u.Selection == lag.SelectGroups })
	if len(f.View.Groups) == 0 && (f.View.Coverage.Scoped || selectsNone) {
		return worst(lack(Unknown, "no group is watched yet", "Name the group in groups.include. If there is none, set collectors.groups to false."), visible)
	}
	return visible
}}

// groupsInSweep adds what the sweep has read of the groups to the probes' answer.
func (f *Facts) groupsInSweep() Answer {
	const unread = "the last sweep could not read every group"
	answer := f.Groups
	answer.Denied = slices.Clone(answer.Denied)
	for i := range f.View.Groups {
		if g := &f.View.Groups[i]; g.OffsetsRead() {
			answer.Allowed++
		} else if g.Type != lag.ShareGroup {
			answer.Failure = unread
		}
	}
	for _, m := range f.View.Missed {
		switch {
		case m.GroupDenied() && m.Resource.Type == lag.ResourceGroup && m.API != lag.APIDescribeConfigs:
			answer.Denied = append(answer.Denied, grant.Name{Text: m.Resource.Name})
		case m.API == lag.APIListGroups, m.Silent():
			answer.Failure = unread
		}
	}
	return answer
}

var readTopics = &need{"Read on topics", func(f *Facts) gap {
	// Read shows records, so it is not asked for on more topics than the settings select.
	c := &f.Config
	namesFitFilter := c.Topics.Exclude == nil && !slices.Contains(f.TopicNames, grant.All)
	if exact := c.Topics.All() || namesFitFilter; exact && c.TopicsWithoutRead == nil {
		return f.widened(f.readable(f.Read, "topics"))
	}
	answer := f.Read
	answer.Denied = slices.DeleteFunc(slices.Clone(answer.Denied), func(n grant.Name) bool { return n.Prefix })
	return f.readable(answer, "topics")
}}

var readOffsets = &need{"Read on `" + outage.OffsetsTopic + "`", func(f *Facts) gap {
	if !f.Watches(outage.OffsetsTopic) {
		return met
	}
	return f.readable(f.ReadOffsets, outage.OffsetsTopic)
}}

// readable judges an answer on Read, and asks for no grant that is withheld on purpose.
func (f *Facts) readable(a Answer, what string) gap {
	read := permission{"Read", grant.Topics}
	g, withheld := a.gap(read, what), f.Config.TopicsWithoutRead
	if len(g.grants) == 0 {
		return g
	}
	others := slices.DeleteFunc(slices.Clone(a.Denied), func(n grant.Name) bool { return withheld != nil && withheld.MatchString(n.Text) })
	if len(others) == 0 {
		return lack(g.result, "Read is withheld on "+text.Count(len(a.Denied), "topic"),
			"The topics in topics.without_read lack Read on purpose. Grant it if they need these pages.")
	}
	g.fix = fix{
		steps:  []string{"Read also lets this principal fetch records. If you withhold it on purpose, set topics.without_read."},
		grants: []allowance{{read, others}},
	}
	return g
}

var topicConfigs = &need{"DescribeConfigs on topics", func(f *Facts) gap {
	return f.widened(f.Configs.gap(permission{"DescribeConfigs", grant.Topics}, "topics"))
}}

// brokerConfigs lacks something only if it is denied. A service that hides the property has no fix.
var brokerConfigs = &need{"DescribeConfigs on the cluster", func(f *Facts) gap {
	if len(f.BrokerConfigs.Denied) == 0 {
		return met
	}
	return f.BrokerConfigs.gap(permission{"DescribeConfigs", grant.Cluster}, "the cluster")
}}

// manyTopics is the number of denied topics above which a pattern is easier to maintain than their names.
const manyTopics = 10

// widened also asks for the selected names that are safe to grant on, if all or many of today's topics
// are denied. That covers tomorrow's topics too.
func (f *Facts) widened(g gap) gap {
	risky := func(n grant.Name) bool { return !f.evidence.Safe(grant.Topics, n) }
	for i, denied := range g.grants {
		if g.result == None || len(denied.names) > manyTopics {
			safe := slices.DeleteFunc(slices.Clone(f.TopicNames), risky)
			g.grants[i].names = slices.Concat(safe, denied.names)
		}
	}
	return g
}

var producerAPI = &need{"Kafka 3.0 or later", func(f *Facts) gap { return f.Producers.gap(permission{"Read", grant.Topics}, "topics") }}

var transactionAPIs = &need{"Kafka 3.0 or later", func(f *Facts) gap {
	answer := f.Coordinators
	answer.Unsupported = cmp.Or(answer.Unsupported, f.IDs.Unsupported)
	return answer.gap(permission{"Describe", grant.IDs}, "transactional IDs")
}}

var describeIDs = &need{"Describe on transactional IDs", func(f *Facts) gap {
	answer := f.IDs
	answer.Allowed += f.Listed.Allowed
	visible := worst(answer.gap(permission{"Describe", grant.IDs}, "transactional IDs"), f.knowsHidden(grant.IDs, f.IDNames))
	if f.Listed.Allowed > 0 {
		return visible
	}
	return worst(visible, f.noneListed()) // a service can offer the APIs and still list nothing
}}

// noneListed says why no broker has shown a transactional ID.
func (f *Facts) noneListed() gap {
	if f.Listed.Failure != "" {
		return lack(Unknown, f.Listed.Failure, findErrors)
	}
	return lack(Unknown, "no broker lists a transactional ID yet", "Run a transactional producer, and then this check again.")
}

var ownerlessProof = &need{"Describe on the cluster, on all transactional IDs and on `" + outage.TransactionTopic + "`", func(f *Facts) gap {
	if f.Authorization != advice.KafkaACLs {
		return lack(None, "authorization is external", "Only if Kafka's ACLs alone decide access here, set kafka.authorization to acls.")
	}
	return worst(
		f.AllIDs.gap(permission{"Describe", grant.IDs}, "all transactional IDs"),
		f.listsACLs(),
		f.hasLog(permission{"Describe", grant.Topics}))
}}

// hasLog requires that the transaction log is visible. If it is denied, the fix is a permission.
func (f *Facts) hasLog(p permission) gap {
	switch {
	case !f.LogTopic.Absent:
		return f.LogTopic.gap(p, outage.TransactionTopic)
	case f.Coordinators.Unsupported != "": // nothing shows whether the cluster has had a transaction
		return lack(Unknown, "Kafka shows no "+outage.TransactionTopic, "If a transactional producer has run, this service hides "+outage.TransactionTopic+". Otherwise run one, and check again.")
	case f.Listed.Allowed == 0:
		return f.noneListed()
	}
	return lack(None, "Kafka shows no "+outage.TransactionTopic, "No ACL or setting reveals "+outage.TransactionTopic+" here. Ask your provider whether clients can read it.")
}

var readLog = &need{"Read on `" + outage.TransactionTopic + "`", func(f *Facts) gap {
	read := permission{"Read", grant.Topics}
	if exists := f.hasLog(read); exists.result != Page {
		return worst(exists, f.hasLog(permission{"Describe", grant.Topics}))
	}
	answer := f.ReadLog
	for _, m := range f.View.Missed {
		if m.API == lag.APITransactionLog || m.API == lag.APITransactionLogEnds {
			answer.Failure = "the last sweep could not read " + outage.TransactionTopic
		}
		if m.LogBehind() {
			return lack(Unknown, "the txnlog collector is behind", "Check again in a few minutes. The last sweep said: "+m.Detail+".")
		}
	}
	return answer.gap(read, outage.TransactionTopic)
}}

var logCollector = &need{"`collectors.txnlog` in a standalone exporter", func(f *Facts) gap {
	switch {
	case f.View.Coverage.Scoped:
		return lack(Off, "a sidecar or scope does not read the transaction log", useStandalone)
	case !f.Config.Shard.OwnsCluster():
		return lack(Off, "only shard 0 reads the transaction log", askOtherShards)
	case f.Config.TransactionLog() != config.LogOff:
		return met
	case f.LogTopic.Absent && f.Listed.Allowed > 0:
		return f.hasLog(permission{}) // the setting would not help
	case !f.Config.Collectors.TransactionLogSet:
		return lack(Off, "groups.include turns collectors.txnlog off",
			"Set collectors.txnlog to true, unless another exporter reads the log. It alerts on every application in the cluster, whatever the filter.")
	}
	return turnedOff("collectors.txnlog")
}}

var ownsOffsetsTopic = &need{"", func(f *Facts) gap {
	if !f.Config.Shard.Owns(outage.OffsetsTopic) {
		return lack(Off, "another shard watches "+outage.OffsetsTopic, askOtherShards)
	}
	return met
}}

var offsetsTopic = &need{"a standalone exporter that watches `" + outage.OffsetsTopic + "`", func(f *Facts) gap {
	const name = outage.OffsetsTopic
	switch scope := f.Config.Scope; {
	case f.Watches(name):
		return f.readsOffsets()
	case f.View.Coverage.Scoped && scope.TransactionalIDs == nil:
		return lack(Off, "a sidecar does not watch "+name, useStandalone)
	case !f.Config.Topics.Match(name):
		return lack(Off, "the topic filter omits "+name, "Let topics.include and topics.exclude select "+name+".")
	case f.OffsetsTopic.Allowed > 0: // a scope has only the partitions that its IDs have written to
		return lack(Unknown, "no watched producer has committed offsets yet", "Run the check again once a producer has committed offsets in a transaction.")
	case !f.OffsetsTopic.Absent:
		return f.OffsetsTopic.gap(permission{"Describe", grant.Topics}, name)
	case len(f.View.Groups) == 0:
		return lack(Unknown, "no group has committed offsets yet", "Run a consumer, and then this check again.")
	}
	return lack(None, "Kafka shows no "+name, "No ACL or setting reveals "+name+" here. Ask your provider whether clients can describe it.")
}}

// Steps that several needs share.
const (
	useStandalone  = "For what this scope lacks, also run a standalone exporter, and check that one."
	askOtherShards = "Check the other shards too, because each answers only for its own part."
	findErrors     = "Run lso-exporter diagnose without --setup, fix the errors that it lists, and run this check again."
)
