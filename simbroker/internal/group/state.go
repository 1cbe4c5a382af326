package group

// State is a group's state. Classic groups follow a transition table (rule H2).
// The state of other groups is derived from their members and epochs (rule H3).
type State int8

// The states of groups.
const (
	Empty               State = iota // no members; offsets may remain
	PreparingRebalance               // classic: waiting for members to join
	CompletingRebalance              // classic: waiting for the leader's assignment
	Stable                           // all members have their assignments
	Dead                             // removed from the coordinator
	Assigning                        // consumer, streams: the group epoch has no target assignment yet
	Reconciling                      // consumer, streams: members are converging on their targets
	NotReady                         // streams: topics that the topology needs are missing
)

var stateNames = [...]string{
	Empty:               "Empty",
	PreparingRebalance:  "PreparingRebalance",
	CompletingRebalance: "CompletingRebalance",
	Stable:              "Stable",
	Dead:                "Dead",
	Assigning:           "Assigning",
	Reconciling:         "Reconciling",
	NotReady:            "NotReady",
}

// String returns Kafka's name of the state, as ListGroups shows it.
func (s State) String() string { return stateNames[s] }

// Kind is a group's type, which is the protocol that its members use.
type Kind int8

// The kinds of groups.
const (
	Classic  Kind = iota // JoinGroup (KIP-62), and simple groups
	Consumer             // ConsumerGroupHeartbeat (KIP-848)
	Share                // ShareGroupHeartbeat (KIP-932)
	Streams              // StreamsGroupHeartbeat (KIP-1071)
)

// String returns Kafka's name of the type, as ListGroups v5 shows it.
func (k Kind) String() string {
	return [...]string{Classic: "classic", Consumer: "consumer", Share: "share", Streams: "streams"}[k]
}
