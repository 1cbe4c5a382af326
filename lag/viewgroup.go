package lag

import (
	"sort"
	"strings"
)

// Group returns a group of the view, or nil.
func (v *View) Group(name string) *GroupView {
	i, found := sort.Find(len(v.Groups), func(i int) int { return strings.Compare(name, v.Groups[i].Name) })
	if !found {
		return nil
	}
	return &v.Groups[i]
}
