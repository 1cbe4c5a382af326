package command

// TestHelp needs these. It is external, because package harness imports this one.
var (
	Guides         = guides
	NewApplication = newApplication
)
