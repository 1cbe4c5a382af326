// Package grafana computes what the shipped dashboards show, from their files and a Prometheus.
// It follows Grafana's documentation, and supports only the options that the dashboards use.
package grafana

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/dashboards"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
)

// A Panel has the fields of a panel that decide what it shows.
type Panel struct {
	Title, Type string
	Panels      []Panel // of a collapsed row
	Hidden      bool    `json:"-"` // in a collapsed row
	Targets     []Target
	FieldConfig struct{ Defaults display }

	Transformations []struct {
		Options struct{ RenameByName map[string]string }
	}
}

// A Target is a query of a panel.
type Target struct {
	Expr, LegendFormat, RefID string
	Instant                   bool
	MinStep                   model.Duration `json:"interval"`
}

// display has the colours of a tile.
type display struct {
	Thresholds struct {
		Steps []struct {
			Value float64
			Color string
		}
	}
	Mappings []struct {
		Options struct {
			Match  string
			Result struct{ Color string }
		}
	}
}

func decode(t testing.TB, uid string, dashboard any) {
	t.Helper()
	content, err := dashboards.Files.ReadFile(uid + ".json")
	if err = errors.Join(err, json.Unmarshal(content, dashboard)); err != nil {
		t.Fatal(err)
	}
}

// Panels returns the panels of a dashboard in order, without its rows.
func Panels(t testing.TB, uid string) (all []Panel) {
	t.Helper()
	var dashboard struct{ Panels []Panel }
	decode(t, uid, &dashboard)
	for _, p := range dashboard.Panels {
		if p.Type != "row" {
			all = append(all, p)
		}
		for _, nested := range p.Panels {
			nested.Hidden = true
			all = append(all, nested)
		}
	}
	return all
}

// A View is a dashboard as somebody has opened it.
type View struct {
	T          testing.TB
	Prometheus string        // HOST:PORT
	Scrape     time.Duration // the data source's scrape interval
	Panels     []Panel

	End   time.Time
	Range time.Duration
	Step  time.Duration // $__interval, which a query's minimum step can exceed
	// The variables. An empty one is All.
	Cluster, Topic, Partition, Application, Group string
}

// DefaultScrape is the scrape interval that a data source assumes, whatever that of its Prometheus is.
const DefaultScrape = 15 * time.Second

// AutomaticStep returns the step that Grafana chooses for one of its preset time ranges, in a graph
// that is about 1,000 pixels wide.
func (v View) AutomaticStep() time.Duration {
	const day = 24 * time.Hour
	rounded := map[time.Duration]time.Duration{
		5 * time.Minute: 200 * time.Millisecond, time.Hour: 5 * time.Second, 6 * time.Hour: 20 * time.Second,
		day: time.Minute, 7 * day: 10 * time.Minute,
	}
	if rounded[v.Range] == 0 {
		v.T.Fatalf("the step of the time range %v is unknown", v.Range)
	}
	return max(rounded[v.Range], v.Scrape)
}

// steps returns the first and the last time of a range query, and its step. Grafana rounds both times
// down to a multiple of the step.
func (v View) steps(target Target) (start, end time.Time, step time.Duration) {
	step = max(v.Step, time.Duration(target.MinStep))
	return v.End.Add(-v.Range).Truncate(step), v.End.Truncate(step), step
}

// rateInterval returns $__rate_interval. A minimum step replaces the data source's scrape interval.
func (v View) rateInterval(target Target) time.Duration {
	scrape := cmp.Or(time.Duration(target.MinStep), v.Scrape)
	return max(v.Step+scrape, 4*scrape)
}

func (v View) panel(title string) Panel {
	v.T.Helper()
	i := slices.IndexFunc(v.Panels, func(p Panel) bool { return p.Title == title })
	if i < 0 {
		v.T.Fatalf("no panel is titled %q", title)
	}
	return v.Panels[i]
}

// request returns the route and the parameters of a query.
func (v View) request(target Target) (route string, parameters url.Values) {
	const all = ".*"
	query := strings.NewReplacer(
		"$__range", model.Duration(v.Range).String(), "$__rate_interval", model.Duration(v.rateInterval(target)).String(),
		"$cluster", cmp.Or(v.Cluster, all), "$topic", cmp.Or(v.Topic, all), "$partition", cmp.Or(v.Partition, all), "$group", cmp.Or(v.Group, all),
		"$application", cmp.Or(v.Application, all),
	).Replace(target.Expr)
	if target.Instant {
		return "query", url.Values{"query": {query}, "time": {v.End.Format(time.RFC3339)}}
	}
	start, end, step := v.steps(target)
	return "query_range", url.Values{
		"query": {query}, "start": {start.Format(time.RFC3339)}, "end": {end.Format(time.RFC3339)}, "step": {model.Duration(step).String()},
	}
}

func run[R model.Vector | model.Matrix](v View, target Target) R {
	v.T.Helper()
	route, parameters := v.request(target)
	return promapi.Get[struct{ Result R }](v.T, v.Prometheus, route, parameters).Result
}

// Samples returns how many samples the open panels read in one load, by Prometheus' query statistics.
func (v View) Samples() (total int) {
	v.T.Helper()
	type response struct {
		Stats struct {
			Samples struct{ TotalQueryableSamples int }
		}
	}
	for _, p := range v.Panels {
		if p.Hidden {
			continue
		}
		for _, target := range p.Targets {
			route, parameters := v.request(target)
			parameters.Set("stats", "true")
			total += promapi.Get[response](v.T, v.Prometheus, route, parameters).Stats.Samples.TotalQueryableSamples
		}
	}
	return total
}

// Gaps describes each query without a result, and each graph's query that draws nothing at some step
// from a time on. It includes the panels of collapsed rows.
func (v View) Gaps(from time.Time) (gaps []string) {
	v.T.Helper()
	for _, p := range v.Panels {
		for _, target := range p.Targets {
			if at, found := v.firstGap(target, from); found {
				gaps = append(gaps, fmt.Sprintf("%s, query %s: no data at %s", p.Title, target.RefID, at.Format(time.TimeOnly)))
			}
		}
	}
	return gaps
}

func (v View) firstGap(target Target, from time.Time) (at time.Time, found bool) {
	if target.Instant {
		return v.End, len(run[model.Vector](v, target)) == 0
	}
	drawn := make(map[int64]bool)
	for _, line := range run[model.Matrix](v, target) {
		for _, point := range line.Values {
			if !math.IsNaN(float64(point.Value)) {
				drawn[point.Timestamp.Unix()] = true
			}
		}
	}
	start, end, step := v.steps(target)
	for at = start; !at.After(end); at = at.Add(step) {
		if !at.Before(from) && !drawn[at.Unix()] {
			return at, true
		}
	}
	return time.Time{}, false
}

// Results returns every series of a panel's queries as text, sorted.
func (v View) Results(title string) (series []string) {
	v.T.Helper()
	for _, target := range v.panel(title).Targets {
		if target.Instant {
			for _, sample := range run[model.Vector](v, target) {
				series = append(series, target.RefID+" "+sample.String())
			}
			continue
		}
		for _, line := range run[model.Matrix](v, target) {
			series = append(series, target.RefID+" "+line.String())
		}
	}
	slices.Sort(series)
	return series
}

// Choices returns the sorted values of a dashboard's variable that uses query_result.
func (v View) Choices(uid, name string) (values []string) {
	v.T.Helper()
	var dashboard struct {
		Templating struct {
			List []struct{ Name, Query string }
		}
	}
	decode(v.T, uid, &dashboard)
	for _, variable := range dashboard.Templating.List {
		if variable.Name != name {
			continue
		}
		for _, sample := range run[model.Vector](v, Target{Expr: strings.TrimPrefix(variable.Query, "query_result"), Instant: true}) {
			values = append(values, string(sample.Metric[model.LabelName(name)]))
		}
	}
	slices.Sort(values)
	return values
}

// Tiles returns the value and the colour of each stat panel, such as "0 green".
func (v View) Tiles() (tiles []string) {
	v.T.Helper()
	for _, p := range v.Panels {
		if p.Type == "stat" {
			tiles = append(tiles, p.FieldConfig.Defaults.show(run[model.Vector](v, p.Targets[0])))
		}
	}
	return tiles
}

func (d display) show(result model.Vector) string {
	colour := d.Thresholds.Steps[0].Color
	if len(result) == 0 {
		for _, mapping := range d.Mappings {
			if strings.Contains(mapping.Options.Match, "null") {
				colour = mapping.Options.Result.Color
			}
		}
		return "unknown " + colour
	}
	for _, step := range d.Thresholds.Steps[1:] {
		if float64(result[0].Value) >= step.Value {
			colour = step.Color
		}
	}
	return rounded(result[0].Value) + " " + colour
}

func rounded(value model.SampleValue) string { return strconv.FormatFloat(float64(value), 'f', 0, 64) }

// A row has the cells of a table by field name.
type row map[string]string

// agrees reports whether Grafana merges two rows.
func (r row) agrees(other row) bool {
	for field, cell := range other {
		if own, has := r[field]; has && own != cell {
			return false
		}
	}
	return true
}

// Table returns some columns of a table, as one text per row, in sorted order. An empty cell is "-".
func (v View) Table(title string, columns ...string) (texts []string) {
	v.T.Helper()
	p, fields := v.panel(title), make(map[string]string)
	for _, transformation := range p.Transformations {
		for field, column := range transformation.Options.RenameByName {
			fields[column] = field
		}
	}
	for _, r := range v.merged(p.Targets) {
		var cells []string
		for _, column := range columns {
			cells = append(cells, cmp.Or(r[fields[column]], "-"))
		}
		texts = append(texts, strings.Join(cells, " "))
	}
	slices.Sort(texts)
	return texts
}

func (v View) merged(targets []Target) (rows []row) {
	for _, target := range targets {
		for _, next := range v.rowsOf(target) {
			if i := slices.IndexFunc(rows, next.agrees); i >= 0 {
				maps.Copy(rows[i], next)
			} else {
				rows = append(rows, next)
			}
		}
	}
	return rows
}

// rowsOf returns a query's result as a table, with a column for each label that any series has.
func (v View) rowsOf(target Target) (rows []row) {
	result, labels := run[model.Vector](v, target), make(model.Metric)
	for _, sample := range result {
		maps.Copy(labels, sample.Metric)
	}
	for _, sample := range result {
		r := row{"Value #" + target.RefID: rounded(sample.Value)}
		for name := range labels {
			r[string(name)] = string(sample.Metric[name])
		}
		rows = append(rows, r)
	}
	return rows
}

// A Peak is the first of the highest points of a line.
type Peak struct {
	Value float64
	At    time.Time
}

// Peaks returns the peak of each line of a graph, by its legend.
func (v View) Peaks(title string) map[string]Peak {
	v.T.Helper()
	peaks := make(map[string]Peak)
	for _, target := range v.panel(title).Targets {
		for _, line := range run[model.Matrix](v, target) {
			highest := slices.MaxFunc(line.Values, func(a, b model.SamplePair) int { return cmp.Compare(a.Value, b.Value) })
			peaks[target.legend(line.Metric)] = Peak{float64(highest.Value), highest.Timestamp.Time()}
		}
	}
	return peaks
}

// Bars returns the values of a bar gauge, by their legend.
func (v View) Bars(title string) map[string]float64 {
	v.T.Helper()
	bars, target := make(map[string]float64), v.panel(title).Targets[0]
	for _, sample := range run[model.Vector](v, target) {
		bars[target.legend(sample.Metric)] = float64(sample.Value)
	}
	return bars
}

var placeholder = regexp.MustCompile(`\{\{\w+\}\}`)

func (t Target) legend(labels model.Metric) string {
	return placeholder.ReplaceAllStringFunc(t.LegendFormat, func(name string) string {
		return string(labels[model.LabelName(strings.Trim(name, "{}"))])
	})
}
