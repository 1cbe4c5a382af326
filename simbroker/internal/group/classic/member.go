package classic

import (
	"bytes"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
)

// Member is one member of a classic group.
type Member struct {
	ID               string
	InstanceID       *string
	ClientID         string
	ClientHost       string
	RebalanceTimeout time.Duration
	SessionTimeout   time.Duration
	ProtocolType     string
	Protocols        []group.Protocol
	Assignment       []byte
	// fresh is set until the member has been in a generation. Its session can
	// then expire even while it waits to join.
	fresh   bool
	session *clock.Timer
	join    func(group.JoinResult, error) // of a member that waits for the generation
	sync    func(group.SyncResult, error) // of a member that waits for its assignment
}

// Metadata returns the member's metadata for a protocol, or nil if it does not
// support it.
func (m *Member) Metadata(protocol string) *[]byte {
	for i := range m.Protocols {
		if m.Protocols[i].Name == protocol {
			return &m.Protocols[i].Metadata
		}
	}
	return nil
}

// matches reports whether the member's protocols are unchanged.
func (m *Member) matches(protocols []group.Protocol) bool {
	return slices.EqualFunc(m.Protocols, protocols, func(a, b group.Protocol) bool {
		return a.Name == b.Name && bytes.Equal(a.Metadata, b.Metadata)
	})
}

// update applies a member's join request.
func (m *Member) update(req group.JoinRequest, done func(group.JoinResult, error)) {
	m.Protocols = req.Protocols
	m.RebalanceTimeout, m.SessionTimeout = req.RebalanceTimeout, req.SessionTimeout
	m.join = done
}

// excused reports whether the member is currently exempt from heartbeats.
func (m *Member) excused() bool { return !m.fresh && (m.join != nil || m.sync != nil) }

// respondToJoin completes a member's pending JoinGroup.
func (m *Member) respondToJoin(r group.JoinResult, err error) {
	if done := m.join; done != nil {
		m.join = nil
		done(r, err)
	}
}

// respondToSync completes a member's pending SyncGroup.
func (m *Member) respondToSync(r group.SyncResult, err error) {
	if done := m.sync; done != nil {
		m.sync = nil
		done(r, err)
	}
}
