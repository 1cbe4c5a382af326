package topology

import "slices"

const maxExamples = 5

// Examples keeps the alphabetically first few names that a filter or scope rejected.
type Examples []string

// Add considers more names.
func (e *Examples) Add(names ...string) {
	for _, name := range names {
		if i, found := slices.BinarySearch(*e, name); !found && i < maxExamples {
			all := slices.Insert(*e, i, name)
			*e = all[:min(len(all), maxExamples)]
		}
	}
}
