package api

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

const (
	defaultLimit = 50
	maxLimit     = 1000
	maxPage      = 1_000_000
)

// Query selects, orders and pages the items of a list.
type Query struct {
	// Search is a substring of a name or state, in any case.
	Search string
	// Group, Topic and Transaction are exact names. Nil means any.
	Group, Topic, Transaction *string
	// Sort is a field name, with "-" before it for descending order. Empty puts the
	// most urgent items first.
	Sort        string
	Page, Limit int
}

// ParseQuery reads the parameters of a request. Its error is for the client.
func ParseQuery(values url.Values) (Query, error) {
	name := func(key string) *string {
		if !values.Has(key) {
			return nil
		}
		return new(values.Get(key))
	}
	number := func(key string, fallback, most int) (int, error) {
		n, err := strconv.Atoi(cmp.Or(values.Get(key), strconv.Itoa(fallback)))
		if err != nil || n < 1 || n > most {
			return 0, fmt.Errorf("invalid %s: must be an integer from 1 to %d", key, most)
		}
		return n, nil
	}
	page, pageErr := number("page", 1, maxPage)
	limit, limitErr := number("limit", defaultLimit, maxLimit)
	return Query{
		Search: strings.TrimSpace(values.Get("q")), Sort: values.Get("sort"), Page: page, Limit: limit,
		Group: name("group"), Topic: name("topic"), Transaction: name("transaction"),
	}, cmp.Or(pageErr, limitErr)
}

// finds reports whether the search matches one of the texts.
func (q Query) finds(texts ...string) bool {
	search := strings.ToLower(q.Search)
	return search == "" || slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(strings.ToLower(text), search) })
}

// selects reports whether a filter is unset or equals one of the names.
func selects(filter *string, names ...string) bool {
	return filter == nil || slices.Contains(names, *filter)
}

// Page is one page of a list. Total counts the matching items of all pages.
type Page[T any] struct {
	Items []T `json:"items"`
	Total int `json:"total"`
	Page  int `json:"page"`
	Pages int `json:"pages"`
}

// orders holds the comparison for each sortable field.
type orders[T any] map[string]func(a, b T) int

func by[T any, K cmp.Ordered](key func(T) K) func(a, b T) int {
	return func(a, b T) int { return cmp.Compare(key(a), key(b)) }
}

// byKnown is by for a value that may be unknown. Unknown sorts below all values.
func byKnown[T any, K ~int | ~int64 | ~float64](key func(T) *K) func(a, b T) int {
	return by(func(item T) K { return *cmp.Or(key(item), new(K(-1))) })
}

// paged sorts items and returns the requested page.
func paged[T any](items []T, q Query, sortable orders[T]) (*Page[T], error) {
	if q.Sort != "" {
		field, descending := strings.CutPrefix(q.Sort, "-")
		compare := sortable[field]
		if compare == nil {
			return nil, fmt.Errorf("invalid sort: must be one of %s", strings.Join(slices.Sorted(maps.Keys(sortable)), ", "))
		}
		slices.SortStableFunc(items, func(a, b T) int {
			if descending {
				return compare(b, a)
			}
			return compare(a, b)
		})
	}
	from := min((q.Page-1)*q.Limit, len(items))
	return &Page[T]{
		Items: append([]T{}, items[from:min(from+q.Limit, len(items))]...),
		Total: len(items), Page: q.Page, Pages: (len(items) + q.Limit - 1) / q.Limit,
	}, nil
}
