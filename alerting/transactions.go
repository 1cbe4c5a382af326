package alerting

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

// The alerts on transactions read the exporter's conditions directly. Recorded series add only
// what earlier exporters knew. A ruler that sees its own writes late therefore delays no page,
// and an ordinary transaction creates no recorded series.
//
// An age is measured up to the timestamp of its sample, never to the present. Without a
// staleness marker, a condition stays visible for five minutes after its end.

// Recorded series of the alerts on transactions.
const (
	episodeStart   = "lso_exporter:episode_start"
	dueSince       = "lso_exporter:due_since"
	applicationOf  = "lso_exporter:application"
	weekAllowances = "lso_exporter:week_allowance"
)

// ofApplications matches the allowances of transactions. Groups have many more.
const ofApplications = `allowance=~"application/.*"`

// withEpisode omits the conditions of ordinary transactions, which have no episode. A cluster can
// have thousands, and only a lowered threshold makes one alert.
const withEpisode = `episode!=""`

// lookback is how long Prometheus shows a sample by default.
const lookback = 5 * time.Minute

// blocking reports whether a blocking transaction causes a kind, and timed whether its alert
// also has a threshold.
func blocking(k *condition.Kind) bool { return k.OfTransaction }
func timed(k *condition.Kind) bool    { return k.OfTransaction && k.Setting != "" }

// recordedFor returns the label that tells apart the rules which record one name. The names are
// those of earlier rule files, whose memory then outlasts an upgrade.
func recordedFor(what string) map[string]string { return map[string]string{"of": what} }

// lowered reports whether the threshold of a kind is below its default.
func (s scope) lowered(k *condition.Kind) bool {
	_, lowered := s.Absolute()[k.Setting]
	return lowered
}

// eligible selects the conditions of a blocking kind that can alert.
func (s scope) eligible(k *condition.Kind, more ...string) string {
	episodes := withEpisode
	if k.Relaxed && s.lowered(k) {
		episodes = `episode!="none"` // matches all; the chart relies on the query's structure
	}
	return s.series(conditions, append([]string{named(k), episodes}, more...)...)
}

func (s scope) setTransactionExpr(a *Alert, k *condition.Kind) {
	labels, threshold := subjects[k.Level], s.Thresholds()[k.Setting]
	switch {
	case k.OfTransaction:
		a.Expr = s.most(labels, s.dueNow(k)) + s.on("*", ofSubject, "group_left(application) "+s.application(k))
		a.Routing = []string{"application"}
		a.candidates = s.eligible(k)
	case k.Event:
		a.Records = []Record{{Name: start, Labels: recordedFor("timeouts"), Expr: s.startOf("condition, "+labels, s.series(conditions, named(k)), named(k))}}
		a.Expr = fmt.Sprintf("time() - %s < %s", s.most(labels, s.over("max_over_time", start, condition.EventLasts, named(k))), seconds(condition.EventLasts))
	case k.Level == condition.Application:
		// Nothing in Kafka identifies these episodes, so Prometheus counts the time.
		a.Expr, a.For = s.most(labels, s.fresh(s.last(conditions, longestGap(threshold), named(k))))+" > 0", threshold
	default:
		// These have no episode either. A new exporter starts at 0 and continues the alert.
		window := max(2*threshold, 3*time.Minute)
		a.Expr = s.most(labels, s.over("max_over_time", conditions, window, named(k))) + " > " + seconds(threshold) +
			s.on("and", labels, block(s.fresh(s.series(conditions, named(k))))) + s.unlessExcused(k, labels, window)
		a.candidates = s.series(conditions, named(k))
	}
}

// ofConcern selects the conditions that pass a matcher, except those of ordinary transactions.
func (s scope) ofConcern(matcher string) string {
	return fmt.Sprintf("(%s or %s)", s.series(conditions, matcher, `verdict=""`), s.series(conditions, matcher, `verdict!=""`, withEpisode))
}

// dueNow selects the age of each blocking transaction whose alert of a kind is due.
func (s scope) dueNow(k *condition.Kind) string {
	reported := s.eligible(k)
	if !timed(k) {
		return s.most(ofCondition, s.fresh(reported)) + s.unlessExcused(k, ofCondition, lookback)
	}
	continued := fmt.Sprintf("timestamp(%s)", reported) +
		s.on("  -", ofCondition, "group_left() "+s.most(ofCondition, s.series(episodeStart))) + "\n  > " + reported
	age := s.most(ofCondition, s.fresh(block(comment("The age since an earlier exporter saw it begin, if that is more.", continued+"\nor "+reported))))
	return age + " > " + seconds(s.Thresholds()[k.Setting]) + s.unlessExcused(k, ofCondition, lookback)
}

// unlessExcused continues a query by dropping the conditions that have stayed within their
// allowance during a window. The window keeps the allowance while lookups fail. Cadence does not
// extend a threshold that the operator lowered.
func (s scope) unlessExcused(k *condition.Kind, labels string, window time.Duration) string {
	if !k.Relaxed {
		return ""
	}
	excusable := `allowance!=""`
	if s.lowered(k) {
		excusable = `allowance="none"` // the query keeps its structure, which the chart relies on
	}
	keys, matchers := ofApplications, []string{named(k), excusable, withEpisode}
	if k == condition.PendingCommit { // it has no episode
		keys, matchers = `allowance=~"(application|pending)/.*"`, []string{named(k), excusable}
	}
	known := s.series(allowances, keys) + s.on("or", "allowance", s.series(pastAllowed, keys)) + s.on("or", "allowance", s.series(weekAllowances))
	age := s.most(labels+", allowance", s.over("max_over_time", conditions, window, matchers...))
	return s.on("unless", labels, block(comment("Learned cadence excuses it, unless the threshold is below its default.", age+s.on("<=", "allowance", "group_left() "+s.most("allowance", known)))))
}

// application selects the label "application" for the alerts of a kind. A changed label would be
// a new alert and a second page, so the one of the first alert takes precedence.
func (s scope) application(k *condition.Kind) string {
	one := func(query string) string { return fmt.Sprintf("topk by(%s) (1, %s)", s.by(ofSubject), query) }
	return fmt.Sprintf("group by(%s) %s", s.by(ofSubject+", application"), block(one("timestamp("+s.series(applicationOf)+")")+
		s.on("or", ofSubject, one(s.eligible(k, `application!=""`)))+
		s.on("or", ofSubject, s.eligible(k))))
}

// startOf returns when some conditions began. matchers select at least their series.
func (s scope) startOf(labels, selected string, matchers ...string) string {
	return fmt.Sprintf("min by(%s) %s", s.by(labels), block(s.fresh(fmt.Sprintf("timestamp(%s)\n- %s", s.series(conditions, matchers...), selected))))
}

// ofSameTopic continues a query of remembered series by keeping those of some present conditions.
// Offsets recur in a re-created topic, so the topic ID must be the same. An exporter that has none
// matches any.
func (s scope) ofSameTopic(labels, ofKinds string) string {
	present := s.series(conditions, ofKinds, withEpisode)
	return s.on("and", labels+", topic_id", block(present+"\nor "+s.most(labels, present)))
}

// transactionRecords returns the records that precede the alerts on blocking transactions.
func (s scope) transactionRecords() []Record {
	var due []string
	for _, k := range slices.DeleteFunc(condition.Kinds(), func(k *condition.Kind) bool { return !blocking(k) }) {
		due = append(due, s.dueNow(k))
	}
	all, thresholded := kinds("=~", blocking), kinds("=~", timed)
	remembered := s.series(firstStart, thresholded)
	return []Record{{
		// A coordinator gives the next exporter the age of a brief transaction.
		Name: start, Labels: recordedFor("transactions"),
		Expr: s.startOf(ofCondition+", topic_id", block(s.series(conditions, thresholded, withEpisode)+" > "+seconds(condition.Brief)+
			"\nor "+s.series(conditions, thresholded, withEpisode, `verdict!="ongoing"`)), thresholded, withEpisode),
	}, {
		Name: episodeStart,
		Expr: fmt.Sprintf("min by(%s) %s", s.by(ofCondition), block(remembered+s.ofSameTopic(ofCondition, thresholded)+
			"\nor "+remembered+s.on("and", ofCondition, s.series(conditions, thresholded, withEpisode, `topic_id=""`)))),
	}, {
		Name: dueSince,
		Expr: fmt.Sprintf("time() * group by(%s) %s", s.by(ofCondition+", topic_id, application"),
			block(s.last(conditions, lookback, all, withEpisode, `application!=""`)+s.on("or", ofCondition, s.series(conditions, all, withEpisode)))) +
			s.on("and", ofCondition, block(strings.Join(due, "\nor "))),
	}, {
		Name: applicationOf,
		Expr: comment("The application at the first alert.", fmt.Sprintf("group by(%s) (bottomk by(%s) %s)",
			s.by(ofSubject+", application"), s.by(ofSubject),
			block("1, "+s.over("min_over_time", dueSince, episodeMemory)+s.ofSameTopic(ofSubject+", episode", all)))),
	}}
}

// transactionHistory returns the records of transactions that look far back.
func (s scope) transactionHistory() []Record {
	// Each sample of pastAllowed covers a day. An hour of it from each earlier day is far cheaper
	// than all samples of the metric.
	const day = 24 * time.Hour
	earlier := ""
	for ago := day; ago < condition.Remembered; ago += day {
		then := fmt.Sprintf("last_over_time(%s[1h] offset %s)", s.series(pastAllowed, ofApplications), duration(ago))
		if earlier == "" {
			earlier = then
		} else {
			earlier += s.on("or", "allowance", then)
		}
	}
	const identity = ofCondition + ", topic_id"
	thresholded := kinds("=~", timed)
	return []Record{{
		Name: firstStart, Labels: recordedFor("transactions"),
		Expr: fmt.Sprintf("min by(%s) (%s)", s.by(identity), s.over("min_over_time", start, episodeMemory, thresholded, withEpisode)) +
			s.on("and", ofCondition, s.last(start, replacement, thresholded)),
	}, {
		Name: weekAllowances, Expr: s.most("allowance", earlier),
	}}
}
