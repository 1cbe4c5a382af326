package diagnose

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A combination gives the worst result of its names, whichever of them has the problem.
func TestAnotherNameNeverHidesAProblem(t *testing.T) {
	names := map[string]Selection{
		"group":       {Groups: []string{"mailer"}},
		"topic":       {Topics: []string{"payments"}},
		"ID":          {TransactionalIDs: []string{"billing-7"}},
		"application": {Applications: []string{"ledger"}},
	}
	hang := func(v *lag.View, topic, id, application string) {
		b := blocker(lag.Hanging, lag.Empty, time.Hour)
		b.TransactionalID = id
		held(v, topic, 3, b).Application = application
	}
	problems := map[string]func(*lag.View){
		"group":       func(v *lag.View) { group(v, "mailer", "orders", 1, 9000, lag.StateStopped) },
		"topic":       func(v *lag.View) { hang(v, "payments", "other-1", "other") },
		"ID":          func(v *lag.View) { hang(v, "orders", "billing-7", "billing") },
		"application": func(v *lag.View) { hang(v, "orders", "ledger-1", "ledger") },
	}
	for broken, problem := range problems {
		w := over(2*time.Minute, func(v *lag.View) {
			v.Coverage.TransactionLog = true
			group(v, "mailer", "orders", 0, 10586, lag.StateCaughtUp)
			problem(v)
		}).watch()
		for first, a := range names {
			for second, b := range names {
				want := Healthy
				if first == broken || second == broken {
					want = HeldBack
				}
				both := Selection{
					Groups: slices.Concat(a.Groups, b.Groups), Topics: slices.Concat(a.Topics, b.Topics),
					TransactionalIDs: slices.Concat(a.TransactionalIDs, b.TransactionalIDs), Applications: slices.Concat(a.Applications, b.Applications),
				}
				if got := w.ReportOn(both); got.Status != want {
					t.Errorf("the %s is broken, and the report on the %s and the %s is %s: %s", broken, first, second, got.Status, got.Summary)
				}
			}
		}
	}
}

func TestAGroupWithItsOwnTopicStaysNarrow(t *testing.T) {
	w := over(2*time.Minute, func(v *lag.View) {
		group(v, "archive", "orders", 0, 9000, lag.StateStopped)
		group(v, "mailer", "orders", 0, 10586, lag.StateCaughtUp)
		group(v, "mailer", "payments", 0, 9000, lag.StateStopped)
		group(v, "refunds", "payments", 0, 9000, lag.StateStopped)
	}).watch()
	for _, c := range []struct{ groups, topics, stopped []string }{
		{[]string{"mailer"}, []string{"orders"}, nil},
		{[]string{"mailer"}, []string{"payments"}, []string{"mailer"}},
		{[]string{"mailer", "refunds"}, []string{"orders"}, []string{"refunds"}}, // refunds does not read orders
		{[]string{"refunds"}, []string{"orders"}, []string{"archive", "refunds"}},
	} {
		r := w.ReportOn(Selection{Groups: c.groups, Topics: c.topics})
		var stopped []string
		for _, g := range r.Groups {
			if g.HeldBack {
				stopped = append(stopped, g.Group)
			}
		}
		if !slices.Equal(stopped, c.stopped) || (r.Status == Healthy) != (c.stopped == nil) {
			t.Errorf("%v and %v: %s, with the stopped groups %v", c.groups, c.topics, r.Status, stopped)
		}
		saysPart := slices.Contains(r.Notes, "Group mailer also reads other topics, which were not examined.")
		if saysPart != slices.Contains(c.groups, "mailer") {
			t.Errorf("%v and %v: the notes are %q", c.groups, c.topics, r.Notes)
		}
	}
}

// Whatever is unread can hide the problem of a name that is selected in full.
func TestUnreadDataCountsForEveryName(t *testing.T) {
	mailer, orders, payments := []string{"mailer"}, []string{"orders"}, []string{"payments"}
	for name, c := range map[string]struct {
		unread    lag.Resource
		selection Selection
		want      Status
	}{
		"another topic of a pair":    {lag.TopicResource("sms"), Selection{Groups: mailer, Topics: orders}, Healthy},
		"another reader of a pair":   {lag.GroupResource("archive"), Selection{Groups: mailer, Topics: orders}, Healthy},
		"a topic of a whole group":   {lag.TopicResource("sms"), Selection{Groups: mailer, Topics: payments}, Unknown},
		"a reader of a whole topic":  {lag.GroupResource("archive"), Selection{Groups: mailer, Topics: payments}, Unknown},
		"a topic that an ID may use": {lag.TopicResource("sms"), Selection{Topics: payments, TransactionalIDs: []string{"billing-7"}}, Unknown},
	} {
		for _, kind := range []lag.MissKind{lag.MissUnauthorized, lag.MissOther} {
			w := once(func(v *lag.View) {
				group(v, "mailer", "orders", 0, 10586, lag.StateCaughtUp)
				v.Missed = []lag.Miss{{Kind: kind, Resource: c.unread, Subject: c.unread.String(), Count: 1}}
			}).watch()
			if got := w.ReportOn(c.selection); got.Status != c.want {
				t.Errorf("%s, %s: %s", name, kind, got.Summary)
			}
		}
	}
}
