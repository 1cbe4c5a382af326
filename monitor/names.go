package monitor

import (
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge/grant"
)

// maxNames limits the names that are requested individually.
const maxNames = 200

// literalNames returns the sorted names that a filter such as "orders|payments" accepts,
// or nil if they are not a short list.
func literalNames(f config.Filter) []string {
	re, err := syntax.Parse(f.Include.String(), syntax.Perl)
	if err != nil {
		return nil
	}
	names := slices.DeleteFunc(expand(re.Simplify()), func(name string) bool { return name == "" || !f.Match(name) })
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// aclNames returns the names and prefixes on which a filter needs ACLs: orders and the prefix billing- for
// "orders|billing-.*". A single dot within a name counts as a dot, as in "shop.orders".
func aclNames(f config.Filter) (names []grant.Name) {
	re, err := syntax.Parse(f.Include.String(), syntax.Perl)
	if err != nil {
		return []grant.Name{grant.All}
	}
	for _, text := range expand(markOpenParts(re.Simplify())) {
		var n grant.Name
		n.Text, _, n.Prefix = strings.Cut(text, openPart)
		if !n.Prefix && strings.HasSuffix(text, ".") { // no name ends with a dot, so it stands for any character
			n = grant.Name{Text: strings.TrimRight(text, "."), Prefix: true}
		}
		excluded := !n.Prefix && (n.Text == "" || !f.Match(n.Text))
		if !excluded && !slices.Contains(names, n) {
			names = append(names, n)
		}
	}
	return names
}

// openPart stands for any text. No name in Kafka has it.
const openPart = "\x00"

// markOpenParts returns an expression that expand can list, because openPart replaces the parts with many matches.
func markOpenParts(re *syntax.Regexp) *syntax.Regexp {
	switch re.Op {
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return &syntax.Regexp{Op: syntax.OpLiteral, Rune: []rune(".")}
	case syntax.OpStar, syntax.OpPlus:
		return &syntax.Regexp{Op: syntax.OpLiteral, Rune: []rune(openPart)}
	}
	marked := *re
	marked.Sub = nil
	for _, sub := range re.Sub {
		marked.Sub = append(marked.Sub, markOpenParts(sub))
	}
	if expand(&marked) == nil {
		return &syntax.Regexp{Op: syntax.OpLiteral, Rune: []rune(openPart)}
	}
	return &marked
}

// expand returns every string that re can match, or nil if there are too many.
func expand(re *syntax.Regexp) (names []string) {
	switch re.Op {
	case syntax.OpBeginText, syntax.OpEndText, syntax.OpEmptyMatch:
		names = []string{""}
	case syntax.OpLiteral:
		if re.Flags&syntax.FoldCase == 0 {
			names = []string{string(re.Rune)}
		}
	case syntax.OpCharClass:
		for pair := range slices.Chunk(re.Rune, 2) {
			for r := pair[0]; r <= pair[1] && len(names) <= maxNames; r++ {
				names = append(names, string(r))
			}
		}
	case syntax.OpQuest:
		names = []string{""}
		fallthrough
	case syntax.OpAlternate, syntax.OpCapture:
		for _, sub := range re.Sub {
			alternatives := expand(sub)
			if alternatives == nil {
				return nil
			}
			names = append(names, alternatives...)
		}
	case syntax.OpConcat:
		names = []string{""}
		for _, sub := range re.Sub {
			names = product(names, expand(sub))
		}
	}
	if len(names) > maxNames {
		return nil
	}
	return names
}

func product(prefixes, suffixes []string) (names []string) {
	if len(prefixes)*len(suffixes) > maxNames {
		return nil
	}
	for _, prefix := range prefixes {
		for _, suffix := range suffixes {
			names = append(names, prefix+suffix)
		}
	}
	return names
}
