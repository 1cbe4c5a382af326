package setup

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/text"
)

// Result says whether an incident pages.
type Result string

// The results.
const (
	Page    Result = "page"    // the brokers' answers show that it does
	Unknown Result = "unknown" // nothing speaks against it, but evidence is missing
	Partly  Result = "partly"  // later, as a ticket, or for only some topics or IDs
	None    Result = "none"
	Off     Result = "off" // by a setting
)

// bestFirst orders the results. Of several needs, the worst decides.
var bestFirst = []Result{Page, Unknown, Partly, None, Off}

func (r Result) worseThan(other Result) bool {
	return slices.Index(bestFirst, r) > slices.Index(bestFirst, other)
}

// knownToLack reports whether the page is known to be lost, at least in part.
func (r Result) knownToLack() bool { return r.worseThan(Unknown) }

// mayWork reports whether the page can still come, at least in part.
func (r Result) mayWork() bool { return r != None && r != Off }

// A gap is what one or more needs lack.
type gap struct {
	result Result
	reason string
	fix
}

// met is the gap of a need that lacks nothing.
var met = gap{result: Page}

func lack(result Result, reason, step string) gap {
	return gap{result, reason, fix{steps: []string{step}}}
}

// worst returns the first gap with the worst result. It also has the other gaps' fixes, so that one round
// of changes is enough.
func worst(gaps ...gap) gap {
	found := met
	for _, g := range gaps {
		if g.result.worseThan(found.result) {
			found = g
		}
	}
	var all fix
	for _, g := range gaps {
		if g.worthFixing(found.result) {
			all.add(g.fix)
		}
	}
	found.fix = all
	return found
}

// worthFixing reports whether a gap's fix belongs in the advice on a page with some overall result.
func (g gap) worthFixing(overall Result) bool {
	if g.result == overall {
		return true
	}
	pageIsOff := overall == Off
	onlyGathersEvidence := g.result == Unknown
	return !pageIsOff && !onlyGathersEvidence
}

// check returns the worst gap of some needs.
func (f *Facts) check(needs []*need) gap {
	var gaps []gap
	for _, n := range needs {
		gaps = append(gaps, n.check(f))
	}
	return worst(gaps...)
}

// judge returns what an incident's page lacks.
func (f *Facts) judge(i *incident) gap {
	if f.View.Failure != "" {
		return lack(Unknown, "Kafka could not be read", findErrors)
	}
	gaps := []gap{f.check(i.needs)}
	for _, l := range i.lesser {
		g := f.check(l.needs)
		if g.result.knownToLack() && f.check(l.provided).result.mayWork() {
			g.result, g.reason = Partly, l.outcome+"; "+g.reason
		}
		gaps = append(gaps, g)
	}
	usual := worst(gaps...)
	if other := f.check(i.enough); len(i.enough) > 0 && usual.result.worseThan(other.result) {
		return other
	}
	return usual
}

// gap judges the answers to requests that need a permission. what names their resources.
func (a Answer) gap(p permission, what string) gap {
	result := None
	if a.Allowed > 0 {
		result = Partly
	}
	switch {
	case a.Unsupported != "":
		return lack(result, "a broker lacks "+a.Unsupported, "Upgrade the brokers, or ask your provider for what they lack. Apache Kafka has it since 3.0.")
	case len(a.Denied) > 0:
		return gap{result, "this principal may not " + p.verb() + " " + a.deniedPart(p, what), fix{grants: []allowance{{p, a.Denied}}}}
	case a.Failure != "":
		return lack(Unknown, a.Failure, findErrors)
	case a.Allowed == 0:
		return lack(Unknown, "there are no "+what+" to check yet", "Run this check again once the cluster is in use.")
	}
	return met
}

// deniedPart names the resources that are denied.
func (a Answer) deniedPart(p permission, what string) string {
	switch {
	case a.Allowed == 0:
		return what
	case p.operation == "Describe": // what is hidden cannot be counted
		return "all " + p.on.Plural
	}
	return text.Count(len(a.Denied), p.on.Singular)
}
