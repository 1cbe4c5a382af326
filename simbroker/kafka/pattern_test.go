package kafka

import "testing"

func TestWholePattern(t *testing.T) {
	for _, test := range []struct{ pattern, matches, not string }{
		{"a|ab", "ab", "abc"},
		{"b", "b", "ab"},
		{"(?i)a.", "Ab", "a\n"},
		{`\Qa.b`, "a.b", "axb"},
	} {
		re, err := WholePattern(test.pattern)
		if err != nil || !re.MatchString(test.matches) || re.MatchString(test.not) {
			t.Errorf("%s is %v (%v); it is to match %q and not %q", test.pattern, re, err, test.matches, test.not)
		}
	}
	if re, err := WholePattern("a)(b"); err == nil {
		t.Errorf("a)(b is %v", re)
	}
}
