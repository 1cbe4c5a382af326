package cli

import (
	"errors"
	"io"
	"syscall"
)

// OutliveOutput lets a command finish after its pipe or terminal has closed. A command that
// writes to Kafka calls it, because stopping halfway can leave committed records aborted.
func (p *Process) OutliveOutput() {
	if p.IgnoreDisconnect != nil {
		p.IgnoreDisconnect()
	}
	p.Stdout = lossyOutput{p.Stdout, IsTerminal(p.Stdout)}
}

// lossyOutput discards the output once nobody reads it. Other errors, such as a full
// disk, remain errors.
type lossyOutput struct {
	io.Writer
	terminal bool // it returns EIO once it is closed
}

func (o lossyOutput) Write(text []byte) (int, error) {
	n, err := o.Writer.Write(text)
	if errors.Is(err, syscall.EPIPE) || o.terminal && errors.Is(err, syscall.EIO) {
		return len(text), nil
	}
	return n, err
}
