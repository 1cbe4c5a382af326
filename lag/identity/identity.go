// Package identity decides which transactional IDs share their learned durations and their outages, and
// whether a producer and a group may be one application.
package identity

import "strings"

// Unnamed is config.OtherApplication: the label of every transactional ID that matches no pattern.
const Unnamed = "other"

// SeaTunnel is the label of all jobs of that framework with its default IDs.
const SeaTunnel = "SeaTunnel"

// Shared reports whether unrelated producers have an application's label. Only their topics tell them apart.
func Shared(application string) bool { return application == Unnamed || application == SeaTunnel }

// Of returns the name by which a producer is judged and named in texts. That is its application.
// Unnamed producers are unrelated, and must not excuse each other, so each goes by its ID. A subtask of
// SeaTunnel goes by the part of its IDs that precedes the checkpoint.
func Of(application, transactionalID string) string {
	if application == Unnamed && transactionalID != "" {
		return transactionalID
	}
	if application == SeaTunnel && strings.HasPrefix(transactionalID, SeaTunnel) {
		subtask, _, _ := strings.Cut(transactionalID, "-")
		return subtask
	}
	return application
}
