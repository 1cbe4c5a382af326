package setup_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

var shellWord = regexp.MustCompile(`'[^']*'|[^\s'=]+`)

// printedACLs returns the ACLs that kafka-acls.sh would add for the commands in a text.
func printedACLs(t *testing.T, text string) (acls []kmsg.CreateACLsRequestCreation) {
	for _, command := range harness.GrantsIn(text) {
		command, prefixed := strings.CutSuffix(command, " --resource-pattern-type prefixed")
		words := shellWord.FindAllString(strings.Replace(command, "--cluster", "--cluster kafka-cluster", 1), -1)
		for option := range slices.Chunk(words[1:], 2) {
			created := harness.ACLOf(t, words[0]+" "+option[0]+" name")
			created.ResourceName = strings.TrimSpace(strings.Trim(option[1], "'"))
			if prefixed {
				created.ResourcePatternType = kmsg.ACLResourcePatternTypePrefixed
			}
			acls = append(acls, created)
		}
	}
	return acls
}

// mustCloseNothing requires that an existing ACL covers every grant in a text. On a cluster that is open
// by default, any other grant takes a resource from the principals that have no ACL on it.
func mustCloseNothing(s harness.Secured, where, text string) {
	s.T.Helper()
	resp, err := (&kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}).RequestWith(s.T.Context(), s.Client)
	s.Must(err)
	for _, grant := range printedACLs(s.T, text) {
		covers := func(r kmsg.DescribeACLsResponseResource) bool {
			switch {
			case r.ResourceType != grant.ResourceType:
				return false
			case r.ResourcePatternType == kmsg.ACLResourcePatternTypePrefixed:
				wildcard := grant.ResourceName == "*" && grant.ResourcePatternType == kmsg.ACLResourcePatternTypeLiteral
				return !wildcard && strings.HasPrefix(grant.ResourceName, r.ResourceName)
			}
			return r.ResourceName == "*" || r.ResourceName == grant.ResourceName && r.ResourcePatternType == grant.ResourcePatternType
		}
		if !slices.ContainsFunc(resp.Resources, covers) {
			s.T.Fatalf("%s closes the %v %q to other principals:\n%s", where, grant.ResourceType, grant.ResourceName, text)
		}
	}
}

// Names of the random clusters. Each serves as a topic, a group and a transactional ID.
var (
	usedNames = []string{"billing", "billing-1", "billing.events", "payments", "shop.orders"}
	// aclPrefixes extend and shorten the prefixes that the scopes select, and meet the names of probes.
	aclPrefixes = []string{"b", "billing", "billing-", "billing.", "billing-.", "billing_", "pay", "shop.", "-", "_", "__", "x", "~"}
	aclLiterals = append([]string{"*", "__consumer_offsets", "__transaction_state", "unborn"}, usedNames...)
)

var grantScopes = []string{
	"--collector.txnlog",
	"--topics.include=billing.* --groups.include=billing.*",
	`--topics.include=payments|shop\.orders|unborn --groups.include=payments`,
	"--topics.exclude=pay.* --topics.without-read=billing",
	"--topics.include=.*s",
	"--scope.kind=auto --groups.include=billing",
	"--scope.kind=transactional-id --scope.transactional-ids=billing.*",
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// randomACL returns an Allow ACL of the exporter or of another principal, or a Deny ACL of another.
func randomACL(t *testing.T, random *rand.Rand) kmsg.CreateACLsRequestCreation {
	on := pick(random, "--topic", "--topic", "--topic", "--group", "--group", "--transactional-id", "--transactional-id", "--cluster")
	created := harness.ACLOf(t, pick(random, "All", "Describe", "Read", "Write", "DescribeConfigs")+" "+on)
	switch {
	case on == "--cluster":
	case random.IntN(2) == 0:
		created.ResourceName, created.ResourcePatternType = pick(random, aclPrefixes...), kmsg.ACLResourcePatternTypePrefixed
	default:
		created.ResourceName = pick(random, aclLiterals...)
	}
	if random.IntN(3) > 0 {
		created.Principal = "User:app"
		created.PermissionType = pick(random, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny)
	}
	return created
}

// For random ACLs, an administrator applies all that diagnose prints. No other principal loses a
// permission. Unless a Deny ACL applies to the exporter, the check ends with nothing to grant or hidden.
func TestPrintedGrantsTakeNothingFromOthers(t *testing.T) {
	const (
		mostACLs = 12
		// The first round reveals the ACLs, the second the topics, and the third grants Read on them.
		rounds = 3
	)
	for seed := range matrix.Choose[uint64](40, 300) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				random := rand.New(rand.NewPCG(seed, 0))
				open, settings := random.IntN(3) > 0, strings.Fields(pick(random, grantScopes...))
				s := harness.NewSecuredWith(t, "", map[string]string{"allow.everyone.if.no.acl.found": fmt.Sprint(open)})
				for _, name := range usedNames {
					if name != "shop.orders" {
						s.Create(name, harness.Everywhere(1))
					}
					s.Commit(name, name, 0, 0)
					s.Begin(s.Producer(name, 15*time.Minute), name, 0, 1)
				}
				for range random.IntN(mostACLs + 1) {
					s.Add(randomACL(t, random))
				}
				exporterDenied := random.IntN(8) == 0
				if exporterDenied {
					denial := randomACL(t, random)
					denial.Principal, denial.PermissionType = pick(random, "User:ANONYMOUS", "User:*"), kmsg.ACLPermissionTypeDeny
					s.Add(denial)
				}
				t.Logf("open by default: %t; settings: %s", open, settings)

				follow := func(flag string) (output string) {
					d := s.Diagnose(append(settings, flag)...)
					if open { // otherwise an Allow ACL cannot take anything away
						mustCloseNothing(s, "diagnose "+flag, d.Stdout)
					}
					s.Add(printedACLs(t, d.Stdout)...)
					return cmp.Or(d.Stdout, d.Stderr)
				}
				if random.IntN(2) == 0 {
					follow("--wait=2s")
				}
				check := follow("--setup")
				for round := 0; round < rounds && len(harness.GrantsIn(check)) > 0; round++ {
					check = follow("--setup")
				}
				if exporterDenied {
					return
				}
				if !strings.Contains(check, "incidents page here") || regexp.MustCompile(`--add|may not|cannot tell`).MatchString(check) {
					t.Fatalf("the check has more to grant:\n%s", check)
				}
				if settings[0] == grantScopes[0] {
					mustSeeEveryTransaction(s)
				}
			})
		})
	}
}

// mustSeeEveryTransaction requires that a report identifies the open transaction of each of usedNames.
func mustSeeEveryTransaction(s harness.Secured) {
	time.Sleep(time.Minute) // a report omits young transactions
	d := s.Diagnose("--output=json")
	for _, name := range usedNames {
		if !strings.Contains(d.Stdout, fmt.Sprintf(`"transactional_id": %q`, name)) {
			s.T.Errorf("the transaction %s is still hidden", name)
		}
	}
}
