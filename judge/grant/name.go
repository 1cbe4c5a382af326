package grant

// A Resource is a type of resource in ACLs.
type Resource struct {
	// Singular and Plural name the type in a sentence, and Flag in kafka-acls.sh.
	Singular, Plural, Flag string
}

// The types of resource.
var (
	Topics  = Resource{"topic", "topics", "--topic"}
	Groups  = Resource{"group", "groups", "--group"}
	IDs     = Resource{"transactional ID", "transactional IDs", "--transactional-id"}
	Cluster = Resource{"cluster", "the cluster", "--cluster"}
)

// A Name is the name of a resource in an ACL, or a prefix of names.
type Name struct {
	Text   string
	Prefix bool
}

var (
	// All is every name.
	All = Name{Prefix: true}
	// ClusterName is the only name of the type Cluster.
	ClusterName = Name{Text: "kafka-cluster"}
)

// wildcard is how an ACL spells All. A group or a transactional ID can also have this name.
const wildcard = "*"

// Pattern returns the names that an ACL with a resource name applies to.
func Pattern(name string, prefixed bool) Name {
	if name == wildcard && !prefixed {
		return All
	}
	return Name{name, prefixed}
}

// Names is a set of names and prefixes.
type Names map[Name]bool

// SetOf returns the set of some names.
func SetOf(names []Name) Names {
	set := make(Names, len(names))
	for _, n := range names {
		set[n] = true
	}
	return set
}

// Covers reports whether an ACL on some member applies to everything that one on n does.
func (s Names) Covers(n Name) bool { return s[n] || s.HasWider(n) }

// HasWider is Covers without n itself: some other member is a prefix of n.
func (s Names) HasWider(n Name) bool {
	for length := range len(n.Text) + 1 {
		if prefix := (Name{n.Text[:length], true}); prefix != n && s[prefix] {
			return true
		}
	}
	return false
}
