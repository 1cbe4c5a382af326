package config

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// This file has the settings with NAME=VALUE pairs. An identity provider can require a password or a key
// in any of them, so output shows only their names.

var errMaskedValue = errors.New("has the placeholder of a masked value; replace " + shownSecret + " with the value")

// pairs declares a list of NAME=VALUE entries with distinct names. Its errors quote no value.
func pairs(key, flag, help string, field func(*Config) *[]string, check func(string) error) setting {
	s := texts(key, flag, help, field, anyText)
	store := s.set
	s.set = func(c *Config, list []string) error {
		for i, entry := range list {
			if strings.Contains(entry, shownSecret) {
				return errMaskedValue
			}
			if err := check(entry); err != nil {
				return fmt.Errorf("entry %d %w", i+1, err)
			}
		}
		return store(c, list)
	}
	return partlySecret(s, maskPair)
}

// endpoint declares the URL of an HTTP service.
func endpoint(key, flag, help string, field func(*Config) *string) setting {
	s := namesHost(plainText(key, flag, help, field, noneOr(func(text string) error {
		u, err := url.Parse(text)
		switch {
		case strings.Contains(text, shownSecret):
			return errMaskedValue
		case err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http":
			return errors.New("must be a URL that starts with https:// or http://")
		case u.User != nil:
			return errors.New("contains credentials; move them to their own settings")
		}
		return nil
	})))
	return partlySecret(s, maskQuery)
}

// partlySecret makes a setting mask its value wherever that is read for output.
func partlySecret(s setting, mask func(string) string) setting {
	s.mask, s.unmasked = mask, s.get
	s.get = func(c *Config) []string { return s.masked(s.unmasked(c)) }
	return s
}

// maskPair hides the value of NAME=VALUE, and all of any other text. A ${NAME} reference stays.
func maskPair(entry string) string {
	name, value, found := strings.Cut(entry, "=")
	switch {
	case entry == "", onlyReference.MatchString(entry), onlyReference.MatchString(value):
		return entry
	case !found:
		return shownSecret
	}
	return name + "=" + shownSecret
}

// maskQuery hides the values in the query of a URL.
func maskQuery(address string) string {
	base, query, found := strings.Cut(address, "?")
	if !found {
		return address
	}
	entries := strings.Split(query, "&")
	for i, entry := range entries {
		entries[i] = maskPair(entry)
	}
	return base + "?" + strings.Join(entries, "&")
}

// masked returns the valid texts of a setting as they may be shown.
func (s setting) masked(texts []string) []string {
	if s.mask == nil {
		return texts
	}
	shown := make([]string, len(texts))
	for i, text := range texts {
		shown[i] = s.mask(text)
	}
	return shown
}

// MaskFlag returns the valid value of a flag as a printed command may repeat it.
func MaskFlag(name, value string) string {
	at := slices.IndexFunc(settings, func(s setting) bool { return s.flag == name && s.mask != nil })
	if at < 0 {
		return value
	}
	return inline(settings[at].masked(settings[at].entries(value)))
}
