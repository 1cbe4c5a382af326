package group

// Environment holds a coordinator's dependencies.
type Environment struct {
	Log      Log
	Verifier Verifier
	Topics   Topics
	Shares   ShareStates
	// Settings returns one group's settings.
	Settings func(groupID string) Settings
	// UUID returns a random UUID as text, derived from the cluster's seed. Member
	// IDs end with one.
	UUID func() string
}
