package diagnose

import (
	"testing"
)

func TestWords(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{name("billing-7"), "billing-7"}, {name("Source: A -> B"), `"Source: A -> B"`}, {name(""), `""`}, {name("a\nb"), `"a\nb"`},
		{shell("billing-7"), "billing-7"}, {shell("it's"), `'it'\''s'`}, {shell("*"), "'*'"}, {shell(""), "''"},
		{shell("\x1b[31mred"), `"$(printf '\033\13331mred')"`},
		{option("--group", "billing"), "--group billing"}, {option("--group", "-rf"), "--group=-rf"}, {option("--group", "-r f"), "--group='-r f'"},
		{option("--group", ""), "--group ''"}, {printable("broker \"2\": é\x1b[31m\xff"), `broker "2": é\x1b[31m\xff`},
		{enumerate([]string{"a"}), "a"}, {enumerate([]string{"a", "b"}), "a and b"},
		{enumerate([]string{"a", "b", "c", "d", "e", "f"}), "a, b, c, d, e and f"},
		{enumerate([]string{"a", "b", "c", "d", "e", "f", "g"}), "a, b, c, d, e and 2 more"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}
