package config

import "regexp"

// Filter picks topics or groups by name. A name is picked when Include matches
// it and Exclude does not; both match the whole name.
type Filter struct {
	// Include matches what is picked; never nil.
	Include *regexp.Regexp
	// Exclude matches what is not picked although Include matches it; nil when
	// nothing is excluded.
	Exclude *regexp.Regexp
}

// All reports whether the filter picks every name, as it does by default.
func (f Filter) All() bool { return f.Exclude == nil && f.Include.String() == everything }

// everything is the expression of a filter that picks every name. A name may
// hold line breaks, which a dot must match too.
const everything = "^(?s:.*)$"

// Match reports whether the filter picks name.
func (f Filter) Match(name string) bool {
	return f.Include.MatchString(name) && (f.Exclude == nil || !f.Exclude.MatchString(name))
}

// Example returns a name that Include would match and that is unlikely to exist,
// or the only name it matches. It is empty if the matches share no prefix.
func (f Filter) Example() string {
	prefix, whole := regexp.MustCompile(bare(f.Include)).LiteralPrefix()
	if prefix == "" || whole {
		return prefix
	}
	return prefix + "lso-exporter.unused"
}

var filterSettings = []setting{
	expression("topics.include", "topics.include", "Topics to monitor. Internal topics are matched like any other.",
		func(c *Config) **regexp.Regexp { return &c.Topics.Include }, true),
	expression("topics.exclude", "topics.exclude", "Topics to skip, even if included.",
		func(c *Config) **regexp.Regexp { return &c.Topics.Exclude }, false),
	expression("groups.include", "groups.include", "Consumer groups to monitor.",
		func(c *Config) **regexp.Regexp { return &c.Groups.Include }, true),
	expression("groups.exclude", "groups.exclude", "Consumer groups to skip, even if included.",
		func(c *Config) **regexp.Regexp { return &c.Groups.Exclude }, false),
}
