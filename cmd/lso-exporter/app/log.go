package app

import (
	"io"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
)

// NewLogger returns the logger that c describes, writing to w.
func NewLogger(w io.Writer, c config.Log) zerolog.Logger { return newLogOutput(w, c).logger() }

// A logOutput is a log writer whose level and format can change while it is in use.
type logOutput struct {
	out     io.Writer
	present atomic.Pointer[logForm]
}

// logForm holds the configured level and format.
type logForm struct {
	level  zerolog.Level
	writer io.Writer
}

func newLogOutput(w io.Writer, c config.Log) *logOutput {
	o := &logOutput{out: w}
	o.use(c)
	return o
}

// use applies a log configuration.
func (o *logOutput) use(c config.Log) {
	level, err := zerolog.ParseLevel(c.Level)
	if err != nil {
		panic("lso-exporter: a validated configuration has the log level " + c.Level)
	}
	form := &logForm{level, o.out}
	if c.Format == "text" {
		form.writer = zerolog.ConsoleWriter{Out: o.out, NoColor: !cli.IsTerminal(o.out), TimeFormat: time.RFC3339}
	}
	o.present.Store(form)
}

func (o *logOutput) logger() zerolog.Logger {
	return zerolog.New(o).Sample(o).With().Timestamp().Logger()
}

// Sample implements zerolog.Sampler. A logger's own level is fixed, but its sampler is asked before each
// line is built.
func (o *logOutput) Sample(level zerolog.Level) bool { return level >= o.present.Load().level }

// Write implements io.Writer.
func (o *logOutput) Write(line []byte) (int, error) { return o.present.Load().writer.Write(line) }
