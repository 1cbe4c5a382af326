package diagnose

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/quote"
)

func TestWords(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{quote.Name("billing-7"), "billing-7"}, {quote.Name("Source: A -> B"), `"Source: A -> B"`}, {quote.Name(""), `""`}, {quote.Name("a\nb"), `"a\nb"`},
		{quote.Shell("billing-7"), "billing-7"}, {quote.Shell("it's"), `'it'\''s'`}, {quote.Shell("*"), "'*'"}, {quote.Shell(""), "''"},
		{quote.Shell("\x1b[31mred"), `"$(printf '\033\13331mred')"`},
		{quote.Option("--group", "billing"), "--group billing"}, {quote.Option("--group", "-rf"), "--group=-rf"}, {quote.Option("--group", "-r f"), "--group='-r f'"},
		{quote.Option("--group", ""), "--group ''"}, {quote.Printable("broker \"2\": é\x1b[31m\xff"), `broker "2": é\x1b[31m\xff`},
		{enumerate([]string{"a"}), "a"}, {enumerate([]string{"a", "b"}), "a and b"},
		{enumerate([]string{"a", "b", "c", "d", "e", "f"}), "a, b, c, d, e and f"},
		{enumerate([]string{"a", "b", "c", "d", "e", "f", "g"}), "a, b, c, d, e and 2 more"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}
