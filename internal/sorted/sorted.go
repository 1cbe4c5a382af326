// Package sorted finds an element in a sorted list, without copying the elements as package slices does.
package sorted

import (
	"cmp"
	"sort"
)

// Find returns the element with a key, or nil.
func Find[T any, K cmp.Ordered](list []T, key K, keyOf func(*T) K) *T {
	i := sort.Search(len(list), func(i int) bool { return keyOf(&list[i]) >= key })
	if i == len(list) || keyOf(&list[i]) != key {
		return nil
	}
	return &list[i]
}

// Partition is Find for a list of partitions, in which the number is usually the index.
func Partition[T any](list []T, number int32, numberOf func(*T) int32) *T {
	if i := int(number); i >= 0 && i < len(list) && numberOf(&list[i]) == number {
		return &list[i]
	}
	return Find(list, number, numberOf)
}
