package config

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"syscall"
	"unicode/utf8"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// A Problem is one error in the configuration.
type Problem struct {
	// Source is where the value comes from: the file's name, "environment" or
	// "command line"; "configuration" where something is missing altogether.
	Source string
	// Line is the line in the file, from 1; 0 outside a file.
	Line int
	// Key names the setting the way Source does: a key of the file, a variable
	// or a flag. Empty where the problem is with the file as a whole.
	Key string
	// Value is the offending value; empty if there is none or it may be a secret.
	Value string
	// Fault is the requirement ("must be …"), or the cause and, after a semicolon,
	// the fix.
	Fault string
}

// Error is the problem on one line, however odd the value.
func (p Problem) Error() string {
	var b strings.Builder
	b.WriteString(p.Source)
	if p.Line > 0 {
		fmt.Fprintf(&b, ":%d", p.Line)
	}
	b.WriteString(": ")
	switch {
	case p.Key != "" && p.Value != "":
		fmt.Fprintf(&b, "invalid %s %s: ", cut(p.Key), quote(p.Value))
	case p.Key != "":
		b.WriteString(cut(p.Key) + " ")
	case p.Value != "":
		b.WriteString(quote(p.Value) + " ")
	}
	b.WriteString(p.Fault)
	return printable(b.String())
}

// printable escapes line breaks and invisible characters.
func printable(text string) string {
	var b strings.Builder
	for rest := text; rest != ""; {
		r, size := utf8.DecodeRuneInString(rest)
		if r == utf8.RuneError && size == 1 || !strconv.IsPrint(r) {
			quoted := strconv.Quote(rest[:size])
			b.WriteString(quoted[1 : len(quoted)-1])
		} else {
			b.WriteString(rest[:size])
		}
		rest = rest[size:]
	}
	return b.String()
}

// shownLength is how many characters of a value a Problem shows.
const shownLength = 80

// cut shortens text to shownLength.
func cut(text string) string {
	n := 0
	for i := range text {
		if n == shownLength {
			return text[:i] + "…"
		}
		n++
	}
	return text
}

// quote is a value as a Problem shows it.
func quote(value string) string { return strconv.Quote(cut(value)) }

// Problems are all errors found, by source and then by line.
type Problems []Problem

// maxProblems is how many problems are listed.
const maxProblems = 20

// Error lists the first problems, one per line, and counts the rest.
func (ps Problems) Error() string {
	var lines []string
	for _, p := range ps[:min(len(ps), maxProblems)] {
		lines = append(lines, p.Error())
	}
	if more := len(ps) - maxProblems; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n")
}

// Unreadable returns the cause and the fix for a file that could not be read.
func Unreadable(err error) string {
	fix := "check the path"
	switch {
	case errors.Is(err, fs.ErrPermission):
		fix = "give this user read permission"
	case errors.Is(err, input.ErrTooLarge):
		return input.Fault(err)
	case errors.Is(err, syscall.EISDIR):
		fix = "specify a file in it"
	case errors.Is(err, context.Canceled):
		fix = "the exporter was stopped while it waited for the file"
	case errors.Is(err, context.DeadlineExceeded):
		fix = "write to that pipe, or specify a regular file"
	}
	return fmt.Sprintf("cannot be read (%v); %s", input.WithoutPath(err), fix)
}
