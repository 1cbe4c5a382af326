package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/lso-exporter/lso-exporter/internal/input"
	"github.com/lso-exporter/lso-exporter/internal/input/configtext"
	"github.com/lso-exporter/lso-exporter/internal/text"
)

// The constructors in this file declare the settings of each kind.

// fixed marks a setting that cannot change while the exporter runs.
func fixed(s setting) setting {
	s.fixed = true
	s.help += " A change requires a restart."
	return s
}

// namesHost marks a text that is an address or a URL.
func namesHost(s setting) setting {
	s.kind = hostKind
	return s
}

// required marks a setting that every command that connects needs.
func required(s setting, example string) setting {
	s.example = example
	return s
}

func plainText(key, flag, help string, field func(*Config) *string, check func(string) error) setting {
	return setting{
		key: key, flag: flag, help: help, kind: textKind,
		set: func(c *Config, texts []string) error {
			if err := check(texts[0]); err != nil {
				return err
			}
			*field(c) = texts[0]
			return nil
		},
		get: func(c *Config) []string { return []string{*field(c)} },
	}
}

func choice(key, flag, help string, field func(*Config) *string, options ...string) setting {
	s := plainText(key, flag, help+" One of "+strings.Join(options, ", ")+".", field, anyText)
	s.options = options
	s.set = func(c *Config, texts []string) (err error) {
		*field(c), err = ParseChoice(texts[0], options...)
		return err
	}
	return s
}

// optionalChoice declares a choice that may also be empty.
func optionalChoice(key, flag, help string, field func(*Config) *string, options ...string) setting {
	s := choice(key, flag, help, field, options...)
	s.options = append(slices.Clone(options), "")
	s.set = func(c *Config, texts []string) (err error) {
		*field(c) = ""
		if texts[0] != "" {
			*field(c), err = ParseChoice(texts[0], options...)
		}
		return err
	}
	return s
}

// filePath declares the path of a file that is watched for changes.
func filePath(key, flag, help string, field func(*Config) *string) setting {
	s := plainText(key, flag, help, field, func(text string) error {
		if strings.Contains(text, pemMarker) {
			return errors.New("is PEM text, not a path; save it in a file, or use kafka.tls.ca_pem, cert_pem or key_pem")
		}
		return nil
	})
	s.kind = pathKind
	s.files = func(c *Config) []string {
		return slices.DeleteFunc([]string{*field(c)}, func(name string) bool { return name == "" })
	}
	return s
}

// verified adds a check that runs before the exporter connects.
func verified(s setting, verify func(*Config) error) setting {
	s.verify = verify
	return s
}

// readable marks a file that must be readable before the exporter connects.
func readable(s setting) setting {
	return verified(s, func(c *Config) error {
		for _, name := range s.files(c) {
			if _, err := input.Read(name); err != nil {
				return errors.New(Unreadable(err))
			}
		}
		return nil
	})
}

// texts declares a list of distinct texts, or of NAME=VALUE with distinct names.
func texts(key, flag, help string, field func(*Config) *[]string, check func(string) error) setting {
	return setting{
		key: key, flag: flag, help: help, kind: textList,
		set: func(c *Config, list []string) error {
			names := make(map[string]bool)
			for _, entry := range list {
				if err := check(entry); err != nil {
					return fmt.Errorf("entry %s %w", quote(entry), err)
				}
				name, _, _ := strings.Cut(entry, "=")
				if names[name] {
					return fmt.Errorf("has %s twice; remove one of the two", quote(name))
				}
				names[name] = true
			}
			*field(c) = append([]string(nil), list...) // nil if empty
			return nil
		},
		get: func(c *Config) []string { return *field(c) },
	}
}

func boolean(key, flag, help string, field func(*Config) *bool) setting {
	return setting{
		key: key, flag: flag, help: help, kind: boolKind,
		set: func(c *Config, texts []string) (err error) {
			*field(c), err = ParseBool(texts[0])
			return err
		},
		get: func(c *Config) []string { return []string{strconv.FormatBool(*field(c))} },
	}
}

func duration(key, flag, help string, field func(*Config) *time.Duration, least, most time.Duration) setting {
	return setting{
		key: key, flag: flag, help: help, kind: durationKind, least: least, most: most, duration: field,
		set: func(c *Config, texts []string) error {
			d, err := ParseDuration(texts[0], least, most)
			if err != nil {
				return err
			}
			*field(c) = d
			return nil
		},
		get: func(c *Config) []string { return []string{text.Duration(*field(c))} },
	}
}

func expression(key, flag, help string, field func(*Config) **regexp.Regexp, required bool) setting {
	return setting{
		key: key, flag: flag, help: help, kind: regexpKind,
		set: func(c *Config, texts []string) error {
			if inline(texts) == "" {
				if required {
					return errors.New("must not be empty, which would match nothing; use .* to match all, or remove it")
				}
				*field(c) = nil
				return nil
			}
			re, err := anyOf(texts)
			*field(c) = re
			return err
		},
		get: func(c *Config) []string {
			re := *field(c)
			if re == nil {
				return []string{""}
			}
			return []string{bare(re)}
		},
	}
}

// addresses declares a list of addresses in which no two clash. Each pair is compared, so parse does the costly part.
func addresses[T any](key, flag, help string, field func(*Config) *[]string, parse func(string) (T, error), clash func(a, b T) bool) setting {
	return setting{
		key: key, flag: flag, help: help, kind: addressList,
		set: func(c *Config, texts []string) error {
			if len(texts) == 0 {
				return errors.New("is empty; list at least one host:port")
			}
			// A password may have a comma, so that entries are parts of it.
			if err := checkNoCredentials(inline(texts)); err != nil {
				return err
			}
			parsed := make([]T, len(texts))
			for i, address := range texts {
				var err error
				if parsed[i], err = parse(address); err != nil {
					return fmt.Errorf("entry %s %w", quote(configtext.MaskAddress(address)), err)
				}
				for j, before := range texts[:i] {
					switch {
					case before == address:
						return fmt.Errorf("has the entry %s twice; remove one", quote(address))
					case clash(parsed[j], parsed[i]):
						return fmt.Errorf("has the entries %s and %s, which are the same; remove one", quote(before), quote(address))
					}
				}
			}
			*field(c) = slices.Clone(texts)
			return nil
		},
		get: func(c *Config) []string { return *field(c) },
	}
}

func anyText(string) error { return nil }

// longestText is the length limit of a name, in characters.
const longestText = 1024

// oneLine accepts one line of printable text.
func oneLine(text string) error {
	switch {
	case strings.ContainsFunc(text, unicode.IsControl):
		return errors.New("has a line break or another control character; remove it")
	case utf8.RuneCountInString(text) > longestText:
		return fmt.Errorf("has more than %d characters; shorten it", longestText)
	}
	return nil
}

// notEmpty accepts a line that is not empty.
func notEmpty(text string) error {
	if strings.TrimSpace(text) == "" {
		return errors.New("must not be empty; remove it to use the default")
	}
	return oneLine(text)
}

// noneOr makes a check accept the empty text.
func noneOr(check func(string) error) func(string) error {
	return func(text string) error {
		if text == "" {
			return nil
		}
		return check(text)
	}
}
