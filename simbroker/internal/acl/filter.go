package acl

import "strings"

// Filter selects bindings. Each enumerated field may have its Any value, and a
// nil string matches every string.
type Filter struct {
	ResourceType ResourceType
	Name         *string
	PatternType  PatternType
	Principal    *string
	Host         *string
	Operation    Operation
	Permission   Permission
}

// Everything returns the filter that matches every binding.
func Everything() Filter {
	return Filter{ResourceType: AnyResource, PatternType: AnyPattern, Operation: AnyOperation, Permission: AnyPermission}
}

// Matches reports whether the filter selects a binding.
func (f Filter) Matches(b Binding) bool {
	return (f.ResourceType == AnyResource || f.ResourceType == b.ResourceType) &&
		f.matchesPattern(b) &&
		(f.Principal == nil || *f.Principal == b.Principal) &&
		(f.Host == nil || *f.Host == b.Host) &&
		(f.Operation == AnyOperation || f.Operation == b.Operation) &&
		(f.Permission == AnyPermission || f.Permission == b.Permission)
}

func (f Filter) matchesPattern(b Binding) bool {
	kindOpen := f.PatternType == AnyPattern || f.PatternType == Match
	switch {
	case !kindOpen && f.PatternType != b.PatternType:
		return false
	case f.Name == nil:
		return true
	case f.PatternType != Match:
		return *f.Name == b.Name
	}
	return b.applies(*f.Name)
}

// applies reports whether the binding's pattern matches a resource name.
func (b Binding) applies(name string) bool {
	if b.PatternType == Prefixed {
		return strings.HasPrefix(name, b.Name)
	}
	return b.Name == name || b.Name == Wildcard
}
