package backup

import (
	"bytes"
	"encoding/json"
	"io"
	"regexp"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

var (
	// lineType is in every line of a backup, in whichever order a tool has put the keys.
	lineType    = regexp.MustCompile(`"type"\s*:\s*"(header|record|end)"`)
	objectStart = regexp.MustCompile(`\{\s*"`)
	// markedStarts are a byte order mark and a brace, in UTF-8, UTF-16LE and UTF-16BE.
	markedStarts = []string{"\ufeff{", "\xff\xfe{\x00", "\xfe\xff\x00{"}
)

// Cut returns the text that precedes a backup in a stream, and the backup. Without a backup, it
// returns the whole stream as the text, which may have input.MaxSize bytes.
func Cut(stream io.Reader) (before []byte, backup io.Reader, err error) {
	head, err := io.ReadAll(io.LimitReader(stream, input.MaxSize+maxHeaderLine))
	start := firstLineStart(head)
	for _, mark := range markedStarts {
		if at := bytes.Index(head, []byte(mark)); at >= 0 {
			start = min(start, at)
		}
	}
	if start > input.MaxSize {
		return nil, nil, input.ErrTooLarge
	}
	return head[:start], io.MultiReader(bytes.NewReader(head[start:]), stream), err
}

// firstLineStart returns where a backup in UTF-8 starts, or the length of the text. The backup can
// start in the middle of a line, because cat adds no line break, and a password can contain JSON.
func firstLineStart(text []byte) int {
	const maxCandidates = 16 // each costs a pass over the line
	found := lineType.FindIndex(text)
	if found == nil {
		return len(text)
	}
	start := bytes.LastIndexByte(text[:found[0]], '\n') + 1
	line, _, _ := bytes.Cut(text[start:], []byte("\n"))
	candidates := objectStart.FindAllIndex(line, maxCandidates)
	for _, candidate := range candidates {
		if json.Valid(line[candidate[0]:]) {
			return start + candidate[0]
		}
	}
	if len(candidates) > 0 { // the backup is damaged, which its reader reports
		return start + candidates[0][0]
	}
	return start
}
