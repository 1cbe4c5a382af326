// Package identity decides which transactional IDs share their learned durations and their outages, and
// whether a producer and a group may be one application.
package identity

// Unnamed is config.OtherApplication: the label of every transactional ID that matches no pattern.
const Unnamed = "other"

// Of returns the name by which a producer is judged and named in texts. That is its application.
// Unnamed producers are unrelated, and must not excuse each other, so each goes by its ID.
func Of(application, transactionalID string) string {
	if application == Unnamed && transactionalID != "" {
		return transactionalID
	}
	return application
}
