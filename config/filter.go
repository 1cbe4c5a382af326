package config

import "regexp"

// Filter selects topics or groups by name. A name is selected if Include matches it and
// Exclude does not. Both match the whole name.
type Filter struct {
	// Include is never nil.
	Include *regexp.Regexp
	// Exclude is nil if nothing is excluded.
	Exclude *regexp.Regexp
}

// All reports whether the filter selects every name, which is the default.
func (f Filter) All() bool { return f.Exclude == nil && f.Include.String() == matchAll }

// Named reports whether Include names topics or groups, instead of matching all.
func (f Filter) Named() bool { return f.Include.String() != matchAll }

// matchAll is the expression that selects every name, including names with line breaks.
const matchAll = "^(?s:.*)$"

// Match reports whether the filter selects name.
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
	ofTopics(dropsTopic, expression("topics.include", "topics.include", "Topics to monitor. Internal topics are matched like any other.",
		func(c *Config) **regexp.Regexp { return &c.Topics.Include }, true)),
	ofTopics(isNotASCII, expression("topics.exclude", "topics.exclude", "Topics to skip, even if included.",
		func(c *Config) **regexp.Regexp { return &c.Topics.Exclude }, false)),
	ofTopics(isNotASCII, expression("topics.without_read", "topics.without-read", "Topics on which you withhold the Read ACL on purpose. A denied Read on them raises no ticket. They are still monitored, and `diagnose --setup` says which pages they lose.",
		func(c *Config) **regexp.Regexp { return &c.TopicsWithoutRead }, false)),
	expression("groups.include", "groups.include", "Consumer groups to monitor.",
		func(c *Config) **regexp.Regexp { return &c.Groups.Include }, true),
	expression("groups.exclude", "groups.exclude", "Consumer groups to skip, even if included.",
		func(c *Config) **regexp.Regexp { return &c.Groups.Exclude }, false),
}
