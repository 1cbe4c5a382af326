package lag

import "github.com/lso-exporter/lso-exporter/internal/sorted"

// Group returns a group of the view, or nil.
func (v *View) Group(name string) *GroupView {
	return sorted.Find(v.Groups, name, func(g *GroupView) string { return g.Name })
}
