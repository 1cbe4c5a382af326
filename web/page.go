package web

import (
	"cmp"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/diagnose/setup"
	"github.com/lso-exporter/lso-exporter/web/api"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

// previewRows is the length of a table that shares its page with others.
const previewRows = 12

// maxBlockers is the number of transactions that a subject's page explains.
const maxBlockers = 3

// views are the values of the parameter "view". Without one, a page previews each
// table that concerns its subject.
var views = []string{"transactions", "groups", "topics", "partitions", "incidents", "exporter", "setup"}

// page is the input of the templates.
type page struct {
	Exporter  *Status
	Activity  activitySummary
	Status    api.Status
	Report    *diagnose.Report // of the selection; nil without fresh data
	Headline  string
	Failures  []string // the brokers' errors, if the headline introduces several
	Notes     []string
	Query     api.Query
	View      string
	Refresh   int // seconds; 0 for never
	Freshness freshness

	// Subject names the page's selection, and Rest sums up what else the exporter sees, which Whole names.
	// They are empty on a page without a selection.
	Subject, Rest, Whole string
	// Alerts need attention, most urgent first. MoreAlerts counts those that the page omits.
	Alerts       []diagnose.AlertGroup
	MoreAlerts   int
	FiringNote   string
	Blockers     []blocker
	Producers    []producer
	Findings     []diagnose.Group
	Conditions   []diagnose.Condition // of the subject, that no finding or table explains
	Charts       []*chart
	SeriesAdvice string
	Unapplied    []string // sentences on the patterns that apply to no group
	GroupsNotice string   // set if groups could not be read
	Scope        *scopeSection
	Setup        *setup.Report

	Transactions *table[api.Transaction]
	Groups       *table[api.Group]
	Topics       *table[api.Topic]
	Partitions   *table[api.Partition]
	Incidents    *table[incident.Incident]

	groupStates func() diagnose.GroupStates // of Report

	links
}

func (s *Status) newPage(values url.Values) (*page, error) {
	q, err := api.ParseQuery(values)
	if err != nil {
		return nil, err
	}
	fresh := freshnessOf(s.View(), s.Now()) // first, so that the data cannot be older
	data := s.snapshotOf(values)
	p := &page{Exporter: s, Activity: s.Activity.summary(), Status: data.Status(), Report: data.Report, Freshness: fresh, Query: q, View: values.Get("view"), links: links{values}}
	p.groupStates = sync.OnceValue(p.Report.GroupStates)
	if p.View != "" && !slices.Contains(views, p.View) {
		return nil, errors.New("invalid view: must be one of " + strings.Join(views, ", "))
	}
	p.Headline = p.Status.Summary
	if data.NotReady == "" {
		p.Headline = data.Report.Headline
		p.Notes = data.Report.Notes
	} else if reason := NotReady(s.View(), s.Now()); reason != "" {
		p.Headline, p.Failures = splitReason(reason)
	}
	if n, err := strconv.Atoi(values.Get("refresh")); err == nil && n >= 1 && n <= 3600 {
		p.Refresh = n
	}
	if s.SeriesAdvice != nil {
		p.SeriesAdvice = s.SeriesAdvice()
	}
	if s.UnappliedPatterns != nil {
		p.Unapplied = s.UnappliedPatterns()
	}
	p.Subject = describeSelection(data.Selection)
	if p.Subject != "" && data.NotReady == "" {
		p.Rest, p.Whole = describeRest(s.Report(), data.Report), describeWhole(data.View)
	}
	return p, p.load(data)
}

// load fills in the alerts and tables that the page shows.
func (p *page) load(data api.Snapshot) error {
	if p.View == "" {
		found := data.FindAlerts(p.Query)
		p.FiringNote = diagnose.FiringNote(found)
		all := diagnose.GroupAlerts(found)
		p.Alerts = all[:min(len(all), previewRows)]
		p.MoreAlerts = len(all) - len(p.Alerts)
	}
	if (p.View == "groups" || p.View == "") && p.Exporter.View() != nil {
		p.GroupsNotice = groupsNotice(data.View)
	}
	err := loadTable(p, &p.Incidents, "incidents", true, data.Incidents)
	if err != nil || data.View == nil {
		return err
	}
	p.Scope = newScopeSection(data.View)
	p.loadFindings()
	err = cmp.Or(
		loadTable(p, &p.Transactions, "transactions", true, data.Transactions),
		loadTable(p, &p.Groups, "groups", true, data.Groups),
		loadTable(p, &p.Topics, "topics", p.Subject == "" && p.Query.Search != "", data.Topics),
		loadTable(p, &p.Partitions, "partitions", p.Subject != "" || p.Query.Search != "", data.Partitions))
	if p.Subject != "" && p.View == "" {
		p.loadDetails()
		p.Producers = producersOf(data.View, data.Report, data.Selection.In(data.View))
	}
	return err
}

// loadFindings fills in the findings that say more than a row. The page of the whole cluster has only
// those that no table or alert shows.
func (p *page) loadFindings() {
	for _, g := range p.Report.Groups {
		hasAdvice := len(g.Meaning)+len(g.Remedy) > 0
		if (p.Subject != "" && hasAdvice || g.Kind == diagnose.KindPending) && len(p.Findings) < previewRows {
			p.Findings = append(p.Findings, g)
		}
	}
	for _, c := range p.Report.Conditions {
		shown := p.Subject != ""
		if c.OfKafka() {
			shown = !slices.ContainsFunc(p.Alerts, func(n diagnose.AlertGroup) bool { return n.Name == c.Alert && n.Due() })
		}
		if shown && !c.Explained && len(p.Conditions) < previewRows {
			p.Conditions = append(p.Conditions, c)
		}
	}
}

// loadDetails explains the first transactions of a selection, and draws the lag of its first groups.
func (p *page) loadDetails() {
	if p.Transactions != nil {
		for _, t := range p.Transactions.Items[:min(maxBlockers, len(p.Transactions.Items))] {
			p.Blockers = append(p.Blockers, blocker{t, p.links})
		}
	}
	if p.Groups == nil || p.Exporter.Recent == nil {
		return
	}
	for _, g := range p.Groups.Items[:min(maxCharts, len(p.Groups.Items))] {
		if c := newChart(g.Group, g.Topic, p.Exporter.Recent(g.Group, g.Topic)); c != nil {
			p.Charts = append(p.Charts, c)
		}
	}
}

// blocker is a transaction that a page explains.
type blocker struct {
	api.Transaction
	links
}

// table is one page of a list, with its links.
type table[T any] struct {
	*api.Page[T]
	links
	Name    string
	Preview bool
	At      time.Time // of the sweep
}

// loadTable sets a table if it is the page's view, or a preview with rows.
func loadTable[T any](p *page, into **table[T], name string, previewed bool, list func(api.Query) (*api.Page[T], error)) error {
	q := p.Query
	switch {
	case p.View == "" && previewed:
		q.Sort, q.Page, q.Limit = "", 1, previewRows
	case p.View != name:
		return nil
	}
	rows, err := list(q)
	if err == nil && (rows.Total > 0 || p.View == name) {
		*into = &table[T]{rows, p.with("view", name), name, p.View == "", p.Status.At}
	}
	return err
}

// links builds URLs from the parameters of the current page.
type links struct{ values url.Values }

func (l links) with(key, value string) links {
	values := maps.Clone(l.values)
	values.Set(key, value)
	if value == "" {
		values.Del(key)
	}
	return links{values}
}

// With links to this page with one parameter changed, or removed if it is empty.
func (l links) With(key, value string) string { return "?" + l.with(key, value).values.Encode() }

// To links to another page. Only the refresh interval is kept.
func (l links) To(key, value string) string {
	return links{url.Values{key: {value}}}.With("refresh", l.values.Get("refresh"))
}

// ToBlocker links to the page that explains a transaction. Without an ID, only its topic can select it.
func (l links) ToBlocker(transactionalID, topic string) string {
	if transactionalID == "" {
		return l.To("topic", topic)
	}
	return l.To("transaction", transactionalID)
}

// ToSubject links to the page of an alert's subject.
func (l links) ToSubject(a diagnose.Alert) string {
	switch {
	case a.Group != "":
		return l.To("group", a.Group)
	case a.Topic != "":
		return l.To("topic", a.Topic)
	case a.Application == "":
		return l.To("view", "incidents")
	}
	return l.To("application", a.Application)
}

// header is a sortable column header.
type header struct {
	Title, URL string
	Order      string // a value of aria-sort
	Numeric    bool
}

// Header returns the header of a column. A field with "-" is numeric and sorts in
// descending order first.
func (l links) Header(title, sort string) header {
	field, numeric := strings.CutPrefix(sort, "-")
	h := header{Title: title, Order: "none", Numeric: numeric}
	switch l.values.Get("sort") {
	case field:
		h.Order, sort = "ascending", "-"+field
	case "-" + field:
		h.Order, sort = "descending", field
	}
	h.URL = l.with("page", "").With("sort", sort)
	return h
}

// Step links to the page that lies some pages ahead. It is empty if there is none.
func (t *table[T]) Step(pages int) string {
	n := min(t.Page.Page, t.Pages+1) + pages
	if n < 1 || n > t.Pages {
		return ""
	}
	return t.With("page", strconv.Itoa(n))
}
