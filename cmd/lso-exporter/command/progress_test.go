package command

import (
	"bytes"
	"testing"
)

// Progress is one transient line on a terminal, and is not printed otherwise.
func TestProgress(t *testing.T) {
	var out bytes.Buffer
	silent := newProgress(&out)
	silent.show("looking")
	silent.end()
	if out.Len() > 0 {
		t.Errorf("progress in a pipe: %q", &out)
	}
	shown := &progress{terminal: &out}
	shown.show("looking")
	shown.show("waiting")
	shown.end()
	if want := "\r\x1b[Klooking…\r\x1b[Kwaiting…\r\x1b[K"; out.String() != want {
		t.Errorf("progress %q, want %q", &out, want)
	}
}
