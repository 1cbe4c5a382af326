package condition

// producer is one transactional ID of an application. Without an ID it is the whole application,
// whose IDs may change with every restart.
type producer struct{ application, id string }

// producersOf returns the producers that a transaction counts for.
func producersOf(application, id string) [2]producer {
	return [2]producer{{application, ""}, {application, id}}
}
