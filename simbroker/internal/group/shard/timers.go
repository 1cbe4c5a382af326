package shard

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
)

// TimerKind identifies the purpose of a timer in a non-classic group.
type TimerKind int8

// The kinds of timers.
const (
	SessionTimer   TimerKind = iota // the member's next heartbeat
	RebalanceTimer                  // the member's revocation of partitions
	JoinTimer                       // the rejoin of a classic member in a consumer protocol group
	SyncTimer                       // the SyncGroup of such a member
	InitialTimer                    // a streams group's first assignment
	RegexTimer                      // the resolution of a group's regular expressions
)

// Timer identifies a member's timer. Timers are looked up by name because
// members are values that each record replaces.
type Timer struct {
	Group  string
	Member string
	Kind   TimerKind
}

// Timers holds a shard's running timers.
type Timers map[Timer]*clock.Timer

// Set replaces the named timer.
func (t Timers) Set(name Timer, timer *clock.Timer) {
	t.Stop(name)
	t[name] = timer
}

// Stop stops the timer of that name, if there is one.
func (t Timers) Stop(name Timer) {
	t[name].Stop()
	delete(t, name)
}

// StopMember stops all timers of a member.
func (t Timers) StopMember(groupID, member string) {
	for kind := SessionTimer; kind <= SyncTimer; kind++ {
		t.Stop(Timer{groupID, member, kind})
	}
}

// stopAll stops all timers.
func (t Timers) stopAll() {
	for _, timer := range t {
		timer.Stop()
	}
}

// ExpulsionBackoff is the delay before retrying a member removal that could not
// be written.
const ExpulsionBackoff = 500 * time.Millisecond
