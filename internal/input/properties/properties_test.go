package properties

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"
)

var files = []struct {
	name, text, want string // want is the value of a.b
	line             int
}{
	{"equals sign", "a.b=c=d", "c=d", 1},
	{"colon", " a.b : c ", "c", 1},
	{"space", "a.b\tc", "c", 1},
	{"comments do not continue", "# x\\\n! y\\\na.b=c # d", "c # d", 3},
	{"continuation", "a.b=c \\\r\n   d\\\r\n#e\r\n", "c d#e", 1},
	{"escaped backslash at the end", "a.b=c\\\\\nx=y", `c\`, 1},
	{"continuation at the end of the file", `a.b=c\`, "c", 1},
	{"harmless space after a backslash", "a.b=c\\ \nx.y=z", "c", 1},
	{"escapes", `a\.b=\u00e9\t\:\ud83d\ude00`, "é\t:😀", 1},
	{"last key wins", "a.b=c\ra.b=d", "d", 2},
	{"BOM", "\uFEFFa.b=é", "é", 1},
	{"ISO 8859-1", "a.b=\xe9", "é", 1},
	{"UTF-16", "\xff\xfea\x00.\x00b\x00=\x00\xe9\x00", "é", 1},
	{"librdkafka has no escapes", "[default]\na.b=c\\u\\\nsasl.username=u", `c\u\`, 2},
	{"Java keys decide in a mixed file", "a.b=\\\\\nsasl.username=u\nsasl.jaas.config=x", `\`, 1},
}

func TestParse(t *testing.T) {
	for _, f := range files {
		if all, err := Parse([]byte(f.text)); err != nil || all["a.b"] != (Property{f.want, f.line}) {
			t.Errorf("%s: got %+v, %v; want %q in line %d", f.name, all, err, f.want, f.line)
		}
	}
	for text, want := range map[string]string{
		"\na=C:\\users":            "line 2 has a malformed",
		`a=\u12`:                   "line 1 has a malformed",
		"sasl.username=u\nhunter2": "line 2 has no equals sign",
		"\xfe\xed\xfe\xed\x00":     "line 1 is binary",
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

// modules maps a JAAS configuration to its option p.
var modules = map[string]string{
	`a.B required p="x y;=//";`:                 "x y;=//",
	`a.B REQUIRED p = 'x"y' q=true ;`:           `x"y`,
	`a.B optional p=x-1_$;`:                     "x-1_$",
	`a.B required p="\\\"\101\n\q";`:            "\\\"A\nq",
	"a.B /* p=1 */ required // p=2\n p=\";\"; ": ";",
	`a.B required q="1"p="2";`:                  "2",
}

func TestParseJAAS(t *testing.T) {
	for text, want := range modules {
		if m, err := ParseJAAS(text); err != nil || m.Class != "a.B" || m.Options["p"] != want {
			t.Errorf("%s: got %+v, %v; want %q", text, m, err, want)
		}
	}
	for text, want := range map[string]string{
		``:                            "must start with a login module",
		`a.B p="hunter2";`:            "must start with a login module",
		`a.B required p="hunter2"`:    "does not end",
		`a.B required p="hunter2;`:    "has an unclosed quote",
		`a.B required p=a hunter2;`:   "has a malformed option",
		`a.B required; a.C required;`: "continues after",
		strings.Repeat("=", 1<<17):    "is larger",
	} {
		if _, err := ParseJAAS(text); err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.40s: got %v, want %s", text, err, want)
		}
	}
}

// Every parsed property survives being escaped and parsed again.
func FuzzParse(f *testing.F) {
	for _, file := range files {
		f.Add([]byte(file.text))
	}
	escape := func(text string) (escaped []byte) {
		for _, unit := range utf16.Encode([]rune(text)) {
			escaped = fmt.Appendf(escaped, `\u%04x`, unit)
		}
		return escaped
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		all, _ := Parse(content)
		for key, p := range all {
			again, err := Parse(fmt.Appendf(nil, "%s=%s", escape(key), escape(p.Value)))
			if err != nil || again[key] != (Property{p.Value, 1}) {
				t.Errorf("%q=%q became %+v, %v", key, p.Value, again, err)
			}
		}
	})
}

// Every parsed option survives being quoted and parsed again.
func FuzzParseJAAS(f *testing.F) {
	for text := range modules {
		f.Add(text)
	}
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace
	f.Fuzz(func(t *testing.T, text string) {
		module, _ := ParseJAAS(text)
		for name, value := range module.Options {
			quoted := `a.B required "` + escape(name) + `"="` + escape(value) + `";`
			if again, err := ParseJAAS(quoted); len(quoted) <= maxJAASSize && (err != nil || again.Options[name] != value) {
				t.Errorf("%q=%q became %+v, %v", name, value, again, err)
			}
		}
	})
}
