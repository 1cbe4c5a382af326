package alertoracle

import (
	"os"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAHiddenTopicResolvesNoPage(t *testing.T) {
	const dies, hidden, length = 5 * minute, 20 * minute, 65 * minute
	releasedRules, err := os.ReadFile(released)
	must(t, err)
	for name, rules := range map[string][]byte{"with these rules": nil, "with the released rules": releasedRules} {
		s := story{
			length: length, scrape: minute, rules: rules, settings: []string{"GROUPS_COMMIT_INTERVALS=billing 10s"},
			setup: func(w *world) {
				w.describeOnly()
				w.addACL(kmsg.ACLPermissionTypeAllow, kmsg.ACLOperationAll, kmsg.ACLResourceTypeTopic, "*")
				w.busy("orders", partitions).consumer("billing", w.lives(0, dies))
				w.busy("clicks", partitions).consumer("ok-analytics", at(plenty))
				w.once(hidden, func() {
					w.addACL(kmsg.ACLPermissionTypeDeny, kmsg.ACLOperationAll, kmsg.ACLResourceTypeTopic, "orders")
				})
			},
			wanted: map[string]wanted{"billing": onePage(dies, hidden), "cluster": ticketBy(hidden + 8*minute), "ok-.*": nothing},
		}
		t.Run(name, s.check)
	}
}
