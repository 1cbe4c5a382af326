package identity

import (
	"iter"
	"strings"
)

// Index finds the producers whose names resemble a group's, without comparing the group with each of them.
// The zero value is empty.
type Index[T any] struct {
	values map[string][]T // by name
	// whole has the names by their folded form, and extending by each shorter stem of that form.
	whole, extending map[string][]string
}

// Add files a value under one name of a producer.
func (x *Index[T]) Add(name string, value T) {
	if name == "" || name == Unnamed {
		return
	}
	if x.values == nil {
		*x = Index[T]{make(map[string][]T), make(map[string][]string), make(map[string][]string)}
	}
	if x.values[name] == nil {
		for stem, whole := range stems(name) {
			if whole {
				x.whole[stem] = append(x.whole[stem], name)
			} else {
				x.extending[stem] = append(x.extending[stem], name)
			}
		}
	}
	x.values[name] = append(x.values[name], value)
}

// Related returns the values of the names that Compare finds Similar or Equal to a group's, and those of the
// group's declared application, which may be empty. They have no order, and can repeat.
func (x *Index[T]) Related(group, application string) (related []T) {
	if x.values == nil {
		return nil
	}
	add := func(names []string) {
		for _, name := range names {
			related = append(related, x.values[name]...)
		}
	}
	add([]string{application})
	for stem, whole := range stems(group) {
		add(x.whole[stem])
		if whole {
			add(x.extending[stem])
		}
	}
	return related
}

// stems yields the folded form of a name up to the end of each word, and whether that is the whole name.
func stems(name string) iter.Seq2[string, bool] {
	return func(yield func(string, bool) bool) {
		var folded strings.Builder
		folded.Grow(len(name))
		var last rune
		for i, next := range name {
			if i > 0 && beginsWord(last, next) && !yield(folded.String(), false) {
				return
			}
			folded.WriteRune(fold(next))
			last = next
		}
		yield(folded.String(), true)
	}
}
