package backup

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"unicode/utf16"
	"unicode/utf8"
)

// Limits on the length of a line, in bytes.
const (
	// maxRecordLine holds 100 MiB in base64, which is the default limit of a Kafka request.
	maxRecordLine = 140 << 20
	// maxHeaderLine holds a proof of the greatest size several times.
	maxHeaderLine = 4 << 20
)

// bufferBytes is the size of a read or write.
const bufferBytes = 64 << 10

// maxFields limits the commas in a line, because a decoded header takes far more memory than its
// text. A record of 1 MiB, Kafka's default limit, has at most half a million headers with two fields.
const maxFields = 1_100_000

var errTooManyFields = errors.New("the record has more than 500,000 headers, which a backup cannot hold")

// longLineError rejects a line that exceeds a limit.
type longLineError struct{ limit int64 }

func (e longLineError) Error() string {
	return fmt.Sprintf("the line exceeds %d MiB; pass a file that repair --backup wrote", e.limit>>20)
}

type textLine struct {
	Line
	text []byte
}

func (l textLine) blank() bool { return len(bytes.TrimSpace(l.text)) == 0 }

// lines yields the lines in a range of bytes. A line's text is valid until the next one. limit
// returns the greatest length of the next line. A long line is measured before it is loaded,
// so one above the limit takes no memory.
func lines(r io.ReaderAt, from, to int64, limit func() int64) iter.Seq2[textLine, error] {
	return func(yield func(textLine, error) bool) {
		reader := bufio.NewReaderSize(io.NewSectionReader(r, from, to-from), bufferBytes)
		for start := from; ; {
			l, err := nextLine(reader, start, limit())
			if err == nil && int64(len(l.text)) < l.Length {
				l.text = make([]byte, l.Length)
				_, err = r.ReadAt(l.text, l.Start)
			}
			if err != nil {
				yield(textLine{}, err)
				return
			}
			if l.Length == 0 || !yield(l, nil) {
				return
			}
			start += l.Length
		}
	}
}

// nextLine reads past one line, which is empty at the end of the input. Its text is complete
// only if it fits into the reader's buffer.
func nextLine(reader *bufio.Reader, start, limit int64) (textLine, error) {
	l := textLine{Line: Line{Start: start}}
	for {
		var err error
		l.text, err = reader.ReadSlice('\n')
		l.Length += int64(len(l.text))
		switch {
		case l.Length > limit:
			return l, longLineError{limit}
		case err == io.EOF:
			return l, nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return l, err
		}
	}
}

// lineLimiter fails once a line exceeds maxRecordLine or maxFields.
type lineLimiter struct {
	io.Writer
	length int64 // of the unfinished line
	fields int
}

func (w *lineLimiter) Write(data []byte) (int, error) {
	for part := range bytes.Lines(data) {
		w.length += int64(len(part))
		if w.length > maxRecordLine {
			return 0, longLineError{maxRecordLine}
		}
		w.fields += bytes.Count(part, []byte(","))
		if w.fields > maxFields {
			return 0, errTooManyFields
		}
		if bytes.HasSuffix(part, []byte("\n")) {
			w.length, w.fields = 0, 0
		}
	}
	return w.Writer.Write(data)
}

// asciiWriter escapes the other characters in JSON, because a Windows shell converts a program's
// output by its code page. Each write must have whole characters.
type asciiWriter struct{ io.Writer }

func (w asciiWriter) Write(data []byte) (int, error) {
	if utf8.RuneCount(data) == len(data) {
		return w.Writer.Write(data)
	}
	var escaped []byte
	for _, r := range string(data) {
		if r < utf8.RuneSelf {
			escaped = append(escaped, byte(r))
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			escaped = fmt.Appendf(escaped, `\u%04x`, unit)
		}
	}
	if _, err := w.Writer.Write(escaped); err != nil {
		return 0, err
	}
	return len(data), nil
}
