package properties

import (
	"strings"
	"testing"
)

// jaasFiles maps a file to its option p, or to a part of its error.
var jaasFiles = map[string]string{
	`KafkaClient{a.B required p="};";};`: "};",
	"\uFEFF/* c */ KafkaServer { a.B required p=no; };\r\n// c\r\n\"KafkaClient\" {\r\n a.B REQUIRED\r\n p=yes;\r\n};\r\nClient {};": "yes",
	`KafkaServer { a.B required p=hunter2; };`:                      "has 0 KafkaClient sections",
	`KafkaClient { a.B required; }; KafkaClient { a.B required; };`: "has 2 KafkaClient sections",
	`KafkaClient { a.B required p=hunter2; }`:                       "malformed section",
	`a.B required p=hunter2;`:                                       "malformed section",
	`KafkaClient { a.B required p=hunter2 };`:                       "semicolon",
	`KafkaClient { a.B required; c.D optional p=hunter2; };`:        "exactly one login module",
	`KafkaClient { a.B required p="hunter2; };`:                     "unclosed quote",
}

func TestParseJAASFile(t *testing.T) {
	for text, want := range jaasFiles {
		module, err := ParseJAASFile([]byte(text))
		if err == nil && module.Options["p"] != want || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("%s: got %v, %v; want %s", text, module, err, want)
		}
	}
	if _, err := ParseJAASFile([]byte(strings.Repeat(" ", maxJAASSize+1))); err == nil || !strings.Contains(err.Error(), "64 KiB") {
		t.Errorf("a large file: %v", err)
	}
}

// Another section never changes the client's module.
func FuzzParseJAASFile(f *testing.F) {
	for text := range jaasFiles {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		module, err := ParseJAASFile(content)
		longer := "Other { a.B required p=other; };\n" + decode(content)
		if err != nil || len(longer) > maxJAASSize || strings.ContainsRune(longer, '\uFEFF') {
			return
		}
		if again, err := ParseJAASFile([]byte(longer)); err != nil || again.Class != module.Class || again.Options["p"] != module.Options["p"] {
			t.Errorf("%+v became %+v, %v", module, again, err)
		}
	})
}
