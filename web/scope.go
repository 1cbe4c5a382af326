package web

import "github.com/lso-exporter/lso-exporter/lag"

// scopeSection shows what a scoped exporter watches, and why.
type scopeSection struct{ Watches []lag.Watch }

// newScopeSection returns nil for an exporter without a scope.
func newScopeSection(view *lag.View) *scopeSection {
	if watches, scoped := view.Scope.Get(); scoped {
		return &scopeSection{watches}
	}
	return nil
}
