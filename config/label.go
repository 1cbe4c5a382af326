package config

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// DefaultClusterLabel is the default name of the label that holds the cluster's name.
const DefaultClusterLabel = "cluster"

// labelName matches the label names that need no quotes in PromQL or in templates.
var labelName = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9_]{0,62}$`)

// takenLabels are the labels of metrics, targets and alerts.
var takenLabels = strings.Fields(`job instance le quantile alertname alertstate severity objective
	topic partition group consumergroup application broker condition episode topic_id allowance deadline detail
	transactional_id producer_id producer_epoch coordinator verdict reason age_source state type protocol_type result
	kind error api collector label metric selection shard shards version revision goversion fingerprint granularity
	id address host port rack name offset check outcome cluster_id controller internal dir value
	subject due configured declared partial witnessed writes summary next_step last_stable_offset blocked_groups mass_stop missed_deadline never_seen affects lso_canary
	mature pause started team application_team`)

// CheckClusterLabel returns an error unless name can be the label of the cluster's name.
func CheckClusterLabel(name string) error {
	switch {
	case !labelName.MatchString(name):
		return errors.New("must be a label name of letters, digits and underscores, such as kafka_cluster")
	case slices.Contains(takenLabels, name):
		return errors.New("is already a label of metrics or alerts; choose another, such as kafka_cluster")
	}
	return nil
}

// memberLabels are taken only while groups.member_lag is set.
var memberLabels = []string{"client_id", "member_host"}

func (c *Config) checkMemberLabels(complain func(key, fault string)) {
	if c.GroupStates.MemberLag && slices.Contains(memberLabels, c.Alerts.ClusterLabel) {
		complain("cluster_label", "is a label of the metrics that groups.member_lag adds; choose another, such as kafka_cluster, or turn that setting off")
	}
}
