package lag

import (
	"cmp"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/sorted"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// Application is an application that the operator has declared. Its groups have its name as
// GroupView.Application, and its producers as their application.
type Application struct {
	Name, Team string
	// HasGroups and HasProducers mean that it has a pattern for them. They need not exist.
	HasGroups, HasProducers bool
	// TakeTurns means that one of its groups is enough for a topic; see GroupTopicView.RelievedBy.
	TakeTurns bool
	// PageAfter replaces the thresholds of its pages on a stop and on a stall, unless it is 0.
	PageAfter time.Duration
}

// Application returns the declared application with a name, or nil.
func (v *View) Application(name string) *Application {
	if name == "" {
		return nil
	}
	return sorted.Find(v.Applications, name, func(a *Application) string { return a.Name })
}

// ApplicationOfGroup returns the name of a group's declared application, or "".
func (v *View) ApplicationOfGroup(group string) string {
	if len(v.Applications) == 0 {
		return ""
	}
	if g := v.Group(group); g != nil {
		return g.Application
	}
	return ""
}

// StoppedAlertsAfter returns how long a group, which may be nil, may be stopped before it pages. setting is
// that time for a group whose application has none.
func (v *View) StoppedAlertsAfter(g *GroupView, setting time.Duration) time.Duration {
	if g == nil {
		return setting
	}
	return cmp.Or(v.PageAfter(g.Application), setting)
}

// PageAfter returns that field of an application, or 0 if the application is not declared.
func (v *View) PageAfter(application string) time.Duration {
	if a := v.Application(application); a != nil {
		return a.PageAfter
	}
	return 0
}

// Likeness returns how sure it is that a group and a producer are one application. A declaration outranks
// their names. Either name of the producer may be empty.
func (v *View) Likeness(group, application, transactionalID string) identity.Likeness {
	byName := identity.Compare(group, application, transactionalID)
	switch {
	case application != "" && v.ApplicationOfGroup(group) == application:
		return identity.Equal
	case v.DeclaredApart(group, application):
		return min(byName, identity.Similar) // a warning on a restart costs nothing, and can save records
	}
	return byName
}

// DeclaredApart reports whether a group and a producer belong to two declared applications. The page on one
// must then not stand for the other, because they may have different teams.
func (v *View) DeclaredApart(group, application string) bool {
	own := v.ApplicationOfGroup(group)
	return own != "" && own != application && v.Application(application) != nil
}
