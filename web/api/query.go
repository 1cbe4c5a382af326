package api

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	defaultLimit = 50
	maxLimit     = 1000
	maxPage      = 1_000_000
	// maxSearch is the length of a search text in characters. It holds four topic names of the greatest length.
	maxSearch = 1000
)

// Query searches, orders and pages the items of a list.
type Query struct {
	// Search is a substring of a name or state, in any case.
	Search string
	wanted string // Search as it is compared
	// Sort is a field name, with "-" before it for descending order. Empty puts the
	// most urgent items first.
	Sort        string
	Page, Limit int
}

// ParseQuery reads the parameters of a request. Its error is for the client.
func ParseQuery(values url.Values) (Query, error) {
	number := func(key string, fallback, most int) (int, error) {
		n, err := strconv.Atoi(cmp.Or(values.Get(key), strconv.Itoa(fallback)))
		if err != nil || n < 1 || n > most {
			return 0, fmt.Errorf("invalid %s: must be an integer from 1 to %d", key, most)
		}
		return n, nil
	}
	search := strings.TrimSpace(values.Get("q"))
	if utf8.RuneCountInString(search) > maxSearch {
		return Query{}, fmt.Errorf("invalid q: a search text must have at most %d characters", maxSearch)
	}
	page, pageErr := number("page", 1, maxPage)
	limit, limitErr := number("limit", defaultLimit, maxLimit)
	return Query{
		Search: search, wanted: strings.ToLower(unquoted(search)), Sort: values.Get("sort"), Page: page, Limit: limit,
	}, cmp.Or(pageErr, limitErr)
}

// finds reports whether the search matches one of the texts.
func (q Query) finds(texts ...string) bool {
	return q.wanted == "" || slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(strings.ToLower(text), q.wanted) })
}

// unquoted undoes the quotes in which pages and alerts print a name.
func unquoted(search string) string {
	if name, err := strconv.Unquote(search); err == nil && search[0] == '"' {
		return name
	}
	return search
}

// Words spells an identifier for a reader: "caught_up" becomes "caught up".
func Words(identifier any) string { return strings.ReplaceAll(fmt.Sprint(identifier), "_", " ") }

// partitionName returns "orders-3", or the topic alone if there is no partition.
func partitionName(topic string, partition *int32) string {
	if partition == nil {
		return topic
	}
	return fmt.Sprint(topic, "-", *partition)
}

// Page is one page of a list. Total counts the matching items of all pages.
type Page[T any] struct {
	Items []T `json:"items"`
	Total int `json:"total"`
	Page  int `json:"page"`
	Pages int `json:"pages"`
	// NotFound tells a wrong name in the selection from one without items.
	NotFound []string `json:"not_found,omitempty"`
	// Dropped counts the incidents with an alert that the history had no room for, whatever the selection.
	Dropped int `json:"dropped,omitempty"`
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
