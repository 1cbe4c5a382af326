package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestPastedCharactersAreNamed(t *testing.T) {
	const space, quote = "a no-break space (U+00A0)", "the typographic quote “ (U+201C)"
	for file, want := range map[string]string{
		"topics.include:\n  - “orders.*”\n  - billing":   quote + ", which no topic's name can have",
		"topics.include:\n  - orders\n  - billing\u00a0": space + ", which no topic's name can have",
		"topics.include:\n  -\u00a0billing":              space,
		"topics.include: orders|(billing|billing\u00a0)": space,
		"topics.include: shop–orders":                    "the character – (U+2013)",
		"topics.include: \u200borders":                   "the invisible character U+200B",
		"topics.include: b\u0456lling":                   "(U+0456)",
		"topics.include: 'orders | billing'":             "a space",
		"topics.include: |\n  orders\n":                  "a line break",
		`topics.include: '"orders"'`:                     `the character " (U+0022)`,
		"topics.exclude: “test-.*”":                      quote,
		"topics.without_read: pii\u00a0":                 space,
		"topics:\n\u00a0\u00a0include: orders":           "the line has " + space,
		"groups:\n  include:\u00a0billing":               "the line has " + space,
		"kafka.brokers: [kafka\u00a0:9092]":              "the value has " + space,
		"kafka.address_map: [a:1=b\u00a0:2]":             space,
		"sweep.interval: “15s”":                          "the value has " + quote,
	} {
		if _, err := Load(Sources{File: inFile(t, file)}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %s", file, err, want)
		}
	}
}

func TestNoCharacterOfASecretIsNamed(t *testing.T) {
	_, err := Load(Sources{File: inFile(t, `kafka.sasl: {password: "pa–ss", bogus: 1}`)})
	if err == nil || strings.Contains(err.Error(), "U+2013") {
		t.Errorf("got %v", err)
	}
}

func TestTopicPatternsThatWorkStayValid(t *testing.T) {
	for _, file := range []string{
		"topics.include: 'orders ?'", "topics.include: '[^ “”]+'", "topics.include: (?i)kiosks", "topics.include: '[a-zä]+'",
		"topics.include: orders # “all” of\u00a0them", `topics.exclude: '""'`, "topics.exclude: ' '", "topics.exclude: ^$",
	} {
		if _, err := Load(Sources{File: inFile(t, file)}); err != nil {
			t.Errorf("%q: %v", file, err)
		}
	}
}
