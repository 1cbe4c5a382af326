package groups

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/lag"
)

// maxDeniedRetries limits the previously denied groups that a broker is asked for in
// one sweep. With Describe on the cluster it lists all groups, and it writes each
// denied request for one of them to its authorizer log.
const maxDeniedRetries = 5

// list adds the groups that the broker coordinates.
func (s *session) list(ctx context.Context, options Options) {
	resp, failure := broker.Get[*kmsg.ListGroupsResponse](ctx, s.caller, s.broker, kmsg.NewPtrListGroupsRequest())
	s.failed = failure != "" || resp.ErrorCode != 0
	if failure != "" {
		return
	}
	if resp.ErrorCode != 0 {
		s.caller.ReportCode(lag.BrokerResource(s.broker), lag.APIListGroups, resp.ErrorCode)
	}
	s.listed = len(resp.Groups)
	for _, g := range resp.Groups {
		if !options.Filter(g.Group) {
			s.rejected.Add(g.Group)
			continue
		}
		if !options.owns(g.Group) {
			s.foreign = true
			continue
		}
		s.entries[g.Group] = &entry{Group: lag.Group{
			Name: g.Group, Type: lag.GroupType(strings.ToLower(g.GroupType)), ProtocolType: g.ProtocolType,
			Coordinator: lag.BrokerID(s.broker), State: g.GroupState,
		}}
	}
}

// assumeKnown adds the groups that the broker coordinated before. A broker that is
// loading one partition of __consumer_offsets lists nothing, but serves its other
// groups by name.
func (s *session) assumeKnown() {
	for name, k := range s.known {
		if k.coordinator == s.broker && s.entries[name] == nil {
			s.entries[name] = &entry{Group: k.group(name), assumed: true}
		}
	}
}

// skipDenied retries previously denied groups in turn and counts the rest as denied.
func (s *session) skipDenied() {
	denied := s.names(func(e *entry) bool { return s.known[e.Name].denied > 0 })
	slices.SortStableFunc(denied, func(a, b string) int { return s.known[a].denied - s.known[b].denied })
	for _, name := range denied[min(len(denied), maxDeniedRetries):] {
		s.entries[name].skipped, s.entries[name].denied = true, s.known[name].denied
		s.caller.ReportCode(lag.GroupResource(name), lag.APIDescribeGroups, kerr.GroupAuthorizationFailed.Code)
	}
}
