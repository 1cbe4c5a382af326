package config

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/input"
	"github.com/lso-exporter/lso-exporter/internal/input/configtext"
)

// A Secret is a password, token or private key, given literally or as a file. It
// prints as "<secret>" with fmt, encoding/json, YAML and loggers. The zero value
// is an unset secret.
type Secret struct {
	// at is a pointer, so that fmt prints only an address for a Secret in an
	// unexported field.
	at *secretAt
}

type secretAt struct {
	file string // empty for a literal secret
	text string
}

// NewSecret returns a literal secret.
func NewSecret(text string) Secret { return Secret{&secretAt{text: text}} }

// SecretFile returns a secret that is read from a file.
func SecretFile(name string) Secret { return Secret{&secretAt{file: name}} }

// IsSet reports whether a secret was given.
func (s Secret) IsSet() bool { return s.at != nil }

// File returns the secret's file; empty for a literal secret.
func (s Secret) File() string {
	if s.at == nil {
		return ""
	}
	return s.at.file
}

// Value returns the current secret, or "" if it is unset. A file is read on each
// call, without a byte order mark and trailing line breaks. The error does not
// contain the secret.
func (s Secret) Value() (string, error) {
	switch {
	case s.at == nil:
		return "", nil
	case s.at.file == "":
		return s.at.text, nil
	}
	content, err := input.Read(s.at.file)
	if err != nil {
		return "", input.Explained(err)
	}
	text := strings.TrimRight(input.Decode(content), "\r\n")
	if text == "" {
		return "", errors.New("is an empty file; store the value in it")
	}
	return text, nil
}

// orEmpty returns the value. Validation reports an unreadable file separately.
func (s Secret) orEmpty() string {
	text, _ := s.Value()
	return text
}

// equal compares literal secrets by value, and files by name.
func (s Secret) equal(other Secret) bool {
	return s == other || s.IsSet() && other.IsSet() && *s.at == *other.at
}

// optionalSecret is NewSecret, but leaves an empty text unset.
func optionalSecret(text string) Secret {
	if text == "" {
		return Secret{}
	}
	return NewSecret(text)
}

// shownSecret replaces a secret in output.
const shownSecret = configtext.Masked

// String is "<secret>", or empty if none was given.
func (s Secret) String() string {
	if s.at == nil {
		return ""
	}
	return shownSecret
}

// GoString is for the verb %#v of fmt.
func (s Secret) GoString() string { return fmt.Sprintf("config.Secret(%q)", s.String()) }

// MarshalText implements encoding.TextMarshaler.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// secretFilePrefix starts a reference to a file.
const secretFilePrefix = "file:"

var secretKind = kind{name: "secret", tag: "!!str", secret: true}

// secret declares a secret, given literally or as a file reference. Environment
// references are already expanded.
func secret(key, flag, help string, field func(*Config) *Secret) setting {
	return setting{
		key: key, flag: flag, help: help, kind: secretKind, secret: field,
		set: func(c *Config, texts []string) error {
			name, inFile := strings.CutPrefix(texts[0], secretFilePrefix)
			switch {
			case texts[0] == "":
				*field(c) = Secret{}
			case texts[0] == shownSecret:
				return errors.New("is the placeholder of a masked secret; use a reference such as ${NAME} or file:/path")
			case inFile && name == "":
				return errors.New("must name a file, such as file:/run/secrets/password")
			case inFile:
				*field(c) = SecretFile(name)
			default:
				*field(c) = NewSecret(texts[0])
			}
			return nil
		},
		get: func(c *Config) []string {
			s := field(c)
			if s.File() != "" {
				return []string{secretFilePrefix + s.File()}
			}
			return []string{s.String()}
		},
		verify: func(c *Config) error {
			_, err := field(c).Value()
			return err
		},
		files: func(c *Config) []string {
			if name := field(c).File(); name != "" {
				return []string{name}
			}
			return nil
		},
	}
}

// textOrFile declares a text that validation reads from a file if it has the form
// file:PATH, so that a user name can come from the same Secret as its password.
func textOrFile(key, flag, help string, field func(*Config) *string) setting {
	s := plainText(key, flag, help, field, anyText)
	s.files = func(c *Config) []string {
		if name, ok := strings.CutPrefix(*field(c), secretFilePrefix); ok && name != "" {
			return []string{name}
		}
		return nil
	}
	return verified(s, func(c *Config) (err error) {
		for _, name := range s.files(c) {
			*field(c), err = SecretFile(name).Value()
		}
		return err
	})
}

// pemMarker identifies key material that was pasted into the wrong setting.
const pemMarker = "-----BEGIN"

// secretReference matches references, which are safe to show.
var secretReference = regexp.MustCompile(`^(?:file:.*|\$\{[A-Za-z_][A-Za-z0-9_]*\})?$`)

// maskSecret hides everything but a reference.
func maskSecret(text string) string {
	if secretReference.MatchString(text) {
		return text
	}
	return shownSecret
}
