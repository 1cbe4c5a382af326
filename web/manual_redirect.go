package web

import "net/http"

// successors has every document that an exporter once served and that no longer exists, with the place
// that now has its content. Bookmarks and copied runbooks keep such addresses, so never remove an entry.
var successors = map[string]string{
	"concepts/delays.md":                "concepts/conditions.md#why-has-it-not-paged-yet",
	"concepts/forecasts.md":             "concepts/conditions.md#retention-and-lost-records",
	"concepts/kafka-faults.md":          "concepts/conditions.md#when-kafka-fails",
	"guides/false-pages.md":             "guides/alerting.md#end-a-false-page",
	"guides/inspect.md":                 "guides/repair.md#inspect-a-partition",
	"guides/restore.md":                 "guides/repair.md#restore-saved-records",
	"reference/consumer-groups-tool.md": "guides/migrating.md#kafka-consumer-groupssh",
	"reference/forecasts.md":            "concepts/conditions.md#retention-and-lost-records",
	"reference/lag.md":                  "concepts/offsets-and-lag.md",
	"reference/learning.md":             "concepts/conditions.md#what-the-exporter-learns",
	"reference/metric-mapping.md":       "guides/migrating.md",
	"reference/proof.md":                "reference/recovery.md#proof",
	"reference/scopes.md":               "guides/scopes.md",
	"reference/series.md":               "guides/scaling.md",
	"reference/sweep-limits.md":         "concepts/sweeps.md",
	"reference/verdicts.md":             "concepts/blocking-transactions.md#verdicts",
	"runbooks/unchecked-records.md":     "runbooks/undelivered-records.md",
}

// redirectToSuccessor answers a request for /FOLDER/NAME. The location is relative, so that it works
// under a path prefix. The redirect is temporary, because a browser would keep a permanent one after
// a rollback.
func redirectToSuccessor(w http.ResponseWriter, successor string) {
	w.Header().Set("Location", "../"+successor)
	w.WriteHeader(http.StatusFound)
}
