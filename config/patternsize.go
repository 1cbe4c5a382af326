package config

import (
	"errors"
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/text"
)

// Compiling a pattern takes about 300 bytes for each character of its size.
const (
	// maxPatternSize limits all patterns together. It has room for a full list of the longest topic names.
	maxPatternSize = 250_000
	// maxCompiledSize also counts the shared patterns again for each cluster, which compiles its own.
	maxCompiledSize = 1_000_000
	// boundsPerCharacter is how many bounds of a class's ranges take the memory of one character.
	boundsPerCharacter = 32
	// unicodeClassSize is the size of a large class such as \pL.
	unicodeClassSize = 40
)

var errPatternSize = fmt.Errorf("is too large: the patterns of a configuration may have %s characters, where x{100} counts as 100 copies of x; "+
	"use * or + instead of a count, or a prefix instead of many names", text.Number(maxPatternSize))

func (a assignment) hasPatterns() bool {
	return a.setting.kind == regexpKind || a.setting.kind == patternList || a.setting.kind == applicationList
}

// patterns returns the regular expressions of an assignment that has some.
func (a assignment) patterns() []string {
	if a.setting.kind == applicationList {
		return entryPatterns(a.texts)
	}
	return a.texts
}

// checkPatternSizes returns a problem with the first assignment that exceeds a limit. It compiles nothing.
func checkPatternSizes(shared []assignment, clusters [][]assignment) Problems {
	var written, compiled int
	for i, a := range slices.Concat(shared, slices.Concat(clusters...)) {
		if !a.hasPatterns() {
			continue
		}
		copies := 1
		if i < len(shared) {
			copies = max(1, len(clusters))
		}
		for _, entry := range a.patterns() {
			size := patternSize(entry)
			written, compiled = written+size, compiled+copies*size
			switch {
			case written > maxPatternSize:
				return a.refused(errPatternSize)
			case compiled > maxCompiledSize:
				return a.refused(fmt.Errorf("is too large for %d clusters: patterns may have %s characters, and shared ones count once for each cluster; "+
					"move them into the entries of the clusters that need them", len(clusters), text.Number(maxCompiledSize)))
			}
		}
	}
	return nil
}

func (a assignment) refused(fault error) Problems {
	return Problems{{Source: a.origin.Source, Line: a.origin.Line, Key: a.origin.Key, Value: a.shown, Fault: fault.Error()}}
}

// patternSize returns about how long a pattern is once its repetitions and large classes are written out.
// An invalid pattern has its length, because it is never compiled.
func patternSize(pattern string) int {
	unicodeClasses := strings.Count(pattern, `\p`) + strings.Count(pattern, `\P`)
	if estimate := max(len(pattern), unicodeClasses*unicodeClassSize); estimate > maxPatternSize {
		return estimate // parsing it would already take much memory
	}
	parsed, err := syntax.Parse(pattern, syntax.Perl)
	if fault, ok := errors.AsType[*syntax.Error](err); ok && fault.Code == syntax.ErrLarge {
		return maxPatternSize + 1
	}
	if err != nil {
		return len(pattern)
	}
	return max(len(pattern), expandedSize(parsed))
}

func expandedSize(re *syntax.Regexp) int {
	parts := 0
	for _, part := range re.Sub {
		parts += expandedSize(part)
	}
	switch re.Op {
	case syntax.OpLiteral:
		return len(re.Rune)
	case syntax.OpCharClass:
		return 1 + len(re.Rune)/boundsPerCharacter
	case syntax.OpConcat:
		return parts
	case syntax.OpRepeat:
		optional := max(0, re.Max-re.Min) // x{2,4} is xxx?x?
		return max(re.Min, re.Max, 1)*parts + optional
	}
	return 1 + parts
}
