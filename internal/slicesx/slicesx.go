// Package slicesx has the operations on short, unordered lists that package slices lacks.
package slicesx

import "slices"

// Find returns the first element that matches, or the zero value.
func Find[T any](list []T, matches func(T) bool) (none T) {
	if i := slices.IndexFunc(list, matches); i >= 0 {
		return list[i]
	}
	return none
}

// AppendNew appends the values that a list does not have yet.
func AppendNew[T comparable](list []T, values ...T) []T {
	for _, v := range values {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}

// ContainsAll reports whether a list has each of some values.
func ContainsAll[T comparable](list, values []T) bool {
	return !slices.ContainsFunc(values, func(v T) bool { return !slices.Contains(list, v) })
}
