package alertoracle

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/dashboards"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// panel holds the fields of a dashboard panel that decide what a table shows.
type panel struct {
	Title, Type     string
	Panels          []panel
	Targets         []struct{ Expr, RefID string }
	Transformations []struct {
		Options struct{ RenameByName map[string]string }
	}
}

// dashboardTables returns the tables of all dashboards, by title.
func dashboardTables(t *testing.T) map[string]panel {
	tables := make(map[string]panel)
	files, err := fs.Glob(dashboards.Files, "*.json")
	must(t, err)
	for _, file := range files {
		var board panel
		content, err := dashboards.Files.ReadFile(file)
		must(t, err)
		must(t, json.Unmarshal(content, &board))
		for _, p := range board.Panels {
			for _, p := range append(p.Panels, p) {
				if p.Type == "table" {
					tables[p.Title] = p
				}
			}
		}
	}
	return tables
}

// tableRow has the cells of a row by field, or by column title after the transformations.
type tableRow map[string]string

// rows runs a table's queries and models Grafana's transformations. "merge" joins the rows that have no
// conflicting cell, and "organize" renames the fields that are shown.
func (p panel) rows(t *testing.T, input promtool.Input, variables *strings.Replacer, at time.Duration) (shown []tableRow) {
	var queries []string
	for _, target := range p.Targets {
		queries = append(queries, fmt.Sprintf(`label_replace(%s, "query", %q, "", "")`, variables.Replace(target.Expr), target.RefID))
	}
	var merged []tableRow
	for _, sample := range input.Query(t, strings.Join(queries, " or "), at) {
		cells := tableRow(sample.Labels)
		cells["Value #"+cells["query"]] = strconv.FormatFloat(sample.Value, 'f', 0, 64)
		delete(cells, "query")
		if i := slices.IndexFunc(merged, cells.agrees); i >= 0 {
			maps.Copy(merged[i], cells)
		} else {
			merged = append(merged, cells)
		}
	}
	for _, cells := range merged {
		row := make(tableRow)
		for field, title := range p.Transformations[1].Options.RenameByName {
			row[title] = cells[field]
		}
		shown = append(shown, row)
	}
	return shown
}

func (r tableRow) agrees(other tableRow) bool {
	for field, value := range r {
		if otherValue, has := other[field]; has && otherValue != value {
			return false
		}
	}
	return true
}

func TestDashboardTables(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	const healthy, stuck, brokerDown = 6*minute + 30*time.Second, 19 * minute, 21 * minute
	db := databaseOf(t, nil, scrapeInterval, brokerDown)
	for _, m := range metrics.Catalogue() {
		db.queried[m.Name] = true
	}
	(&story{cluster: threeReplicas, length: db.length, setup: func(w *world) {
		w.placed("legacy", []int32{3}).fed().readBy("archive", always)
		flink("sink", w.placed("events", allBrokers), w.placed("sessions", allBrokers).readBy("billing", always), w.except(8*minute, never))
		w.down(stuck+minute, never, 3)
	}}).run(t, db)
	input, tables := promtool.Input{Scrape: db.step, Evaluation: db.step, Series: promtool.Notation(db.series)}, dashboardTables(t)

	for _, c := range []struct {
		table, columns string
		at             time.Duration
		group          string // the selection
		want           string
	}{
		{"Due alerts", "severity", healthy, ".*", ""},
		{"Due alerts", "severity", stuck, ".*", "critical; warning"},
		{"Due alerts", "severity", stuck, "billing", "critical; warning"},
		{"Blocking transactions", "topic", healthy, ".*", ""},
		{"Blocking transactions", "topic,verdict,transactional ID,groups", stuck, ".*", "sessions ongoing sink-0 1"},
		{"Stuck groups", "group", healthy, ".*", ""},
		{"Stuck groups", "group,state,HWM lag,transactional ID", stuck, ".*", "billing blocked 4 sink-0"},
		{"Transaction timeouts", "application", stuck, ".*", ""},
		{"Kafka fault", "finding", stuck, ".*", "no fault seen"},
		{"Kafka fault", "finding,name", brokerDown, "billing", "broker is down 3; topic: no_leader legacy; waiting group archive"},
		{"Group state and lag", "topic,state,LSO lag,HWM lag,catches up in", healthy, "archive", "legacy consuming 3 3 "},
		{"Group state and lag", "topic,state,LSO lag,HWM lag", stuck, "billing", "sessions blocked 1 4"},
		{"Lag by partition", "topic,partition,LSO lag,HWM lag", healthy, "archive", "legacy 0 3 3"},
		{"Lag by partition", "topic,partition,LSO lag,HWM lag", stuck, "billing", "sessions 0 1 4"},
		{"Collectors", "collector,complete", healthy, ".*", "groups 1; offsets 1; replicas 1; transactions 1; txnlog 1"},
		{"Collectors", "collector,complete", brokerDown, ".*", "groups 1; offsets 0; replicas 1; transactions 1; txnlog 1"},
	} {
		variables := strings.NewReplacer("$group", c.group, "$cluster", ".*", "$topic", ".*", "$partition", ".*", "$application", ".*", "$__range", "1h")
		var rows []string
		for _, row := range tables[c.table].rows(t, input, variables, c.at) {
			var cells []string
			for column := range strings.SplitSeq(c.columns, ",") {
				cells = append(cells, row[column])
			}
			rows = append(rows, strings.Join(cells, " "))
		}
		slices.Sort(rows)
		if got := strings.Join(rows, "; "); got != c.want {
			t.Errorf("%s at %v for the group %s: %q, want %q", c.table, c.at, c.group, got, c.want)
		}
	}
}
