// Package cli holds what all subcommands share: the process environment, flag
// types, and the errors that select an exit status.
package cli

import (
	"context"
	"fmt"
	"io"
	"os"

	"golang.org/x/term"
)

// Process is the environment in which a subcommand runs.
type Process struct {
	// Stop is done when the process receives a termination signal.
	Stop context.Context
	// Environment holds NAME=VALUE entries.
	Environment []string
	// NotifyHangUp relays SIGHUP to a channel. It may be nil.
	NotifyHangUp func(chan<- os.Signal)
	// IgnoreDisconnect keeps SIGPIPE and SIGHUP from ending the process. It may be nil.
	IgnoreDisconnect func()
	Stdin            io.Reader
	Stdout, Stderr   io.Writer
}

// Exit statuses.
const (
	ExitOK     = 0
	ExitFailed = 1 // a runtime failure
	ExitUsage  = 2 // an invalid command line or configuration
)

// UsageError is an error in the user's input. Its text gives the location and the fix.
type UsageError struct{ error }

// Usage marks err as a UsageError.
func Usage(err error) error { return &UsageError{err} }

// Unwrap returns the underlying error.
func (e *UsageError) Unwrap() error { return e.error }

// Failure is a runtime error.
type Failure struct{ error }

// Failed marks err as a Failure. It returns nil for nil.
func Failed(err error) error {
	if err == nil {
		return nil
	}
	return &Failure{err}
}

// Unwrap returns the underlying error.
func (f *Failure) Unwrap() error { return f.error }

// ExitStatus ends a command with that status and no further message.
type ExitStatus int

// Error implements error.
func (s ExitStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
