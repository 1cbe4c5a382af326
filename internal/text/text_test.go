package text

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestNumbersAndNouns(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{Number(0), "0"}, {Number(999), "999"}, {Number(1234567), "1,234,567"}, {Number(-1234), "-1,234"},
		{Count(1, "partition"), "1 partition"}, {Count(0, "partition"), "0 partitions"}, {Count(1200, "query"), "1,200 queries"},
		{Noun(1.0, "second"), "second"}, {Noun(1.5, "second"), "seconds"}, {Plural("ACL"), "ACLs"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}

func TestLists(t *testing.T) {
	for _, test := range []struct{ items, enumerated, listed string }{
		{"", "", ""},
		{"a", "a", "a"},
		{"ab", "a and b", "a, b"},
		{"abc", "a, b and c", "a, b, c"},
		{"abcd", "a, b, c and more", "a, b, c and more"},
	} {
		items := strings.Split(test.items, "")
		if got := Enumerate(items, 3, "more"); got != test.enumerated {
			t.Errorf("Enumerate: got %q, want %q", got, test.enumerated)
		}
		if got := List(items, 3, "more"); got != test.listed {
			t.Errorf("List: got %q, want %q", got, test.listed)
		}
		if slices.Contains(items, "more") {
			t.Errorf("the caller's items became %q", items)
		}
	}
}

func TestDuration(t *testing.T) {
	for _, want := range []string{"0s", "250ms", "10s", "1m", "1m0.5s", "1m30s", "10m", "1h", "1h0m5s", "1h10m", "24h"} {
		d, err := time.ParseDuration(want)
		if got := Duration(d); err != nil || got != want {
			t.Errorf("got %q and %v, want %q", got, err, want)
		}
	}
}

func TestSpan(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0:                                     "0 s",
		40 * time.Microsecond:                 "0 s",
		350 * time.Millisecond:                "350 ms",
		-3 * time.Second:                      "3 s",
		59*time.Second + 999*time.Millisecond: "59 s",
		time.Minute:                           "1 m",
		9*time.Minute + 5*time.Second:         "9 m 5 s",
		12*time.Minute + 5*time.Second:        "12 m",
		2*time.Hour + 4*time.Minute:           "2 h 4 m",
		23*time.Hour + 59*time.Minute:         "23 h",
		26 * time.Hour:                        "1 d 2 h",
		32825 * time.Minute:                   "22 d",
	} {
		if got := Span(d); got != want {
			t.Errorf("%v is %q, want %q", d, got, want)
		}
	}
}

func TestWrap(t *testing.T) {
	for paragraph, want := range map[string]string{
		"abc défg":            "- abc défg\n",
		"abc defgh":           "- abc\n  defgh\n",
		"a much-too-long b c": "- a\n  much-too-long\n  b c\n",
		"much-too-long":       "- much-too-long\n",
		`"a  b"`:              "- \"a  b\"\n",
	} {
		if got := Wrap("- ", paragraph, 10); got != want {
			t.Errorf("%q: got %q, want %q", paragraph, got, want)
		}
	}
}
