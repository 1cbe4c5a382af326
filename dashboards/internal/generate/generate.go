// Package generate builds the Grafana dashboards from the metrics catalogue.
//
// Generation fails on a metric that is not in the catalogue. Queries work with or
// without the cluster label, deduplicate exporters, and show an unknown value as
// no data, never as zero.
//
// The output has Grafana's classic format, with the data source as a variable, so
// the same file can be imported or provisioned. test/e2e/alerts runs every query
// against a real Prometheus, and test/e2e/alertoracle compares the results with a workload.
package generate

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"

	"github.com/lso-exporter/lso-exporter/internal/manual"
)

// UID identifies the overview dashboard: /d/lso-exporter.
const UID = "lso-exporter"

const (
	groupsUID       = UID + "-groups"
	transactionsUID = UID + "-transactions"
	healthUID       = UID + "-health"
)

// The refresh intervals. The overview often stays open all day.
const overviewRefresh, detailRefresh = "1m", "30s"

// docs is the base URL of the documentation.
var docs = manual.UpstreamURL("")

// A row is a title with panels under it.
type row struct {
	title  string
	id     uint32 // 0 for the next free ID; see numbered
	closed bool   // collapsed by default
	panels []cog.Builder[dashboard.Panel]
}

// A layout describes one dashboard.
type layout struct {
	uid, refresh, title, description string
	rows                             []row
}

// layouts returns all dashboards, the overview first.
func layouts() []layout {
	return []layout{
		{UID, overviewRefresh, "Kafka: last stable offsets and lag", "Due alerts, blocking transactions, and consumer lag against the last stable offset and the high watermark.", overviewRows()},
		{groupsUID, detailRefresh, "Kafka: consumer group", "Lag, throughput and state of the selected groups, down to partitions.", groupRows()},
		{transactionsUID, detailRefresh, "Kafka: transactions", "Transactional IDs, blocking transactions and transaction outcomes.", []row{partitionRow(longestStall()), transactionRow(), shareRow(), logRow()}},
		{healthUID, detailRefresh, "Kafka: lso-exporter health", "Sweeps, requests and errors of the exporters, and the cluster audit.", []row{exporterRow()}},
	}
}

// overviewRows collapses most graphs that read every group or partition. Grafana runs no query of a
// collapsed row.
func overviewRows() []row {
	const (
		openPanels = 2 // the table and the graph of LSO lag
		moreRowID  = 102
	)
	groups, history := groupRow(allTopics, fullWidth), partitionRow(longestStall())
	more := row{title: "More lag graphs and rates", id: moreRowID, closed: true, panels: groups.panels[openPanels:]}
	groups.panels = groups.panels[:openPanels]
	history.closed = true
	return []row{heldRow(), groups, more, history}
}

// groupRows returns the rows of the dashboard on groups.
func groupRows() []row {
	const memberGraphID, objectiveID = 100, 101
	groups := groupRow(topicsOfGroups, halfWidth)
	groups.panels = append(groups.panels, numbered{memberGraph(), memberGraphID}, numbered{objectiveBars(), objectiveID})
	return []row{groups, groupDetailRow(), partitionRow(worstOfGroups())}
}

// board is Grafana's classic dashboard schema. The newer schema needs Grafana 12.
//
//lint:ignore SA1019 see above
type board = dashboard.Dashboard

// Dashboard builds the overview dashboard.
func Dashboard() (board, error) { return layouts()[0].build() }

func (l layout) build() (board, error) {
	//lint:ignore SA1019 see board
	b := dashboard.NewDashboardBuilder(l.title).
		Uid(l.uid).
		Description(l.description).
		Tags([]string{"kafka", "lso-exporter"}).
		Timezone("browser").
		Tooltip(dashboard.DashboardCursorSyncCrosshair).
		Time("now-1h", "now").
		Refresh(l.refresh).
		Editable()
	for _, v := range variables() {
		b.WithVariable(v)
	}
	b.Link(dashboard.NewDashboardLinkBuilder("Dashboards").Type(dashboard.DashboardLinkTypeDashboards).
		Tags([]string{"lso-exporter"}).IncludeVars(true).KeepTime(true))
	for _, doc := range []struct{ title, page string }{
		{"Runbooks", "runbooks/README.md"}, {"Metric definitions", "concepts/offsets-and-lag.md"}, {"Help", "guides/dashboard.md"},
	} {
		b.Link(dashboard.NewDashboardLinkBuilder(doc.title).Type(dashboard.DashboardLinkTypeLink).Icon("doc").
			Url(docs + doc.page).TargetBlank(true))
	}
	nextID := l.freeIDs()
	for _, r := range l.rows {
		if r.id == 0 {
			r.id = nextID()
		}
		heading := dashboard.NewRowBuilder(r.title).Id(r.id).Collapsed(r.closed)
		if !r.closed {
			b.WithRow(heading)
		}
		for _, p := range r.panels {
			if _, has := p.(numbered); !has {
				p = numbered{p, nextID()}
			}
			if r.closed {
				heading.WithPanel(p)
			} else {
				b.WithPanel(p)
			}
		}
		if r.closed {
			b.WithRow(heading)
		}
	}
	d, err := b.Build()
	visible(d.Links)
	return d, err
}

// freeIDs returns a counter that skips the IDs of the numbered panels.
func (l layout) freeIDs() func() uint32 {
	taken := make(map[uint32]bool)
	for _, r := range l.rows {
		for _, p := range r.panels {
			if n, has := p.(numbered); has {
				taken[n.id] = true
			}
		}
	}
	last := uint32(0)
	return func() uint32 {
		last++
		for taken[last] {
			last++
		}
		return last
	}
}

// visible moves links out of the menu.
func visible(links []dashboard.DashboardLink) {
	for i := range links {
		links[i].Placement = nil
	}
}

// numbered gives a panel its ID. Other panels are numbered in order. A link to a panel has its ID,
// so number a panel that you move or insert.
type numbered struct {
	cog.Builder[dashboard.Panel]
	id uint32
}

// Build implements cog.Builder.
func (n numbered) Build() (dashboard.Panel, error) {
	p, err := n.Builder.Build()
	if err != nil {
		return p, cog.MakeBuildErrors("panel", err)
	}
	p.Id = &n.id
	visible(p.Links)
	return p, nil
}

func (l layout) encode() ([]byte, error) {
	d, err := l.build()
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false) // people read the queries
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(d); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// source is the data source that the variable selects.
var source = common.DataSourceRef{Type: new("prometheus"), Uid: new("${datasource}")}

// variables returns the selectors above the panels. Each depends only on earlier
// ones. All is ".*", which also matches series without the label and stays short.
func variables() []cog.Builder[dashboard.VariableModel] {
	query := func(name, label, description, values string) cog.Builder[dashboard.VariableModel] {
		pattern := ""
		if strings.HasPrefix(values, "query_result(") {
			pattern = `/="(.*)"/` // of a line such as {topic="orders"} 1 1700000000000
		}
		return dashboard.NewQueryVariableBuilder(name).Regex(pattern).Label(label).Description(description).
			Datasource(source).
			Query(dashboard.StringOrMap{String: new(values)}).
			Refresh(dashboard.VariableRefreshOnTimeRangeChanged).
			Sort(dashboard.VariableSortNaturalAsc).
			Multi(true).IncludeAll(true).AllValue(".*").
			Current(dashboard.VariableOption{
				Selected: new(true),
				Text:     dashboard.StringOrArrayOfString{ArrayOfString: []string{"All"}},
				Value:    dashboard.StringOrArrayOfString{ArrayOfString: []string{"$__all"}},
			})
	}
	// Grafana selects its default data source only if both the text and the value say so, and otherwise its first.
	byDefault := dashboard.StringOrArrayOfString{String: new("default")}
	return []cog.Builder[dashboard.VariableModel]{
		dashboard.NewDatasourceVariableBuilder("datasource").Label("Data source").Type("prometheus").
			Current(dashboard.VariableOption{Text: byDefault, Value: byDefault}).
			Description("The Prometheus-compatible data source with lso-exporter's metrics."),
		query("cluster", "Cluster", "The exporters' cluster setting. Exporters without one appear under All.", labelValues("cluster", named(sweepSuccess))),
		query("topic", "Topic", "", valuesInAny("topic", "kafka_partition_high_watermark", "kafka_topic_high_watermark_offsets")),
		query("partition", "Partition", "", labelValues("partition", of("kafka_partition_high_watermark", without("partition")))),
		query("application", "Application", "Selects the groups and the producers of an application. Partitions and due alerts stay as they are.",
			valuesInAny("application", applicationInfo, "kafka_transactional_ids")),
		query("group", "Group", "", groupChoices()),
	}
}
