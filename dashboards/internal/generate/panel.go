package generate

import (
	"maps"
	"slices"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/bargauge"
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

// Grafana's units.
const (
	unitSeconds = "s"
	unitOffsets = "short"  // rounded to three digits
	unitExact   = "locale" // every digit
	unitPerSec  = "suffix: /s"
	unitShare   = "percentunit"
	unitFromNow = "dateTimeFromNow"
	fullWidth   = 24
	halfWidth   = 12
	statHeight  = 4
	graphHeight = 9
	tableHeight = 7
	graphSeries = 10
	tableRows   = 200
	// incidentSeries is higher than graphSeries, because the lines of incidents rarely overlap.
	incidentSeries = 20
)

// Colours, each with one meaning on all panels.
const (
	good       = "green"
	attention  = "yellow"
	worrying   = "orange"
	bad        = "red"
	neutral    = "blue"
	unknown    = "purple"
	quiet      = "#8e8e8e"
	colourLSO  = "orange"
	colourHWM  = "blue"
	colourLEO  = "purple"
	colourRead = "green"
)

// over returns a range query.
func over(expr, legend string) *prometheus.DataqueryBuilder {
	return prometheus.NewDataqueryBuilder().Datasource(source).Expr(expr).LegendFormat(legend).Range()
}

// overRates returns a range query that needs two scrapes in [eachStep], as rate and deriv do. Grafana
// makes that window four minimum steps long. Without one, it assumes a scrape every 15 seconds, and the
// window of one minute is too short for Prometheus' default interval.
//
// Other queries keep the finer step, because the longer window would make an incident look longer.
func overRates(expr, legend string) *prometheus.DataqueryBuilder {
	const defaultScrapeInterval = "1m"
	return over(expr, legend).Interval(defaultScrapeInterval)
}

// atEnd returns an instant query at the end of the time range.
func atEnd(expr, legend string) *prometheus.DataqueryBuilder {
	return prometheus.NewDataqueryBuilder().Datasource(source).Expr(expr).LegendFormat(legend).
		Instant().Format(prometheus.PromQueryFormatTimeSeries)
}

// refID is the name of the i-th query of a panel.
func refID(i int) string { return string(rune('A' + i)) }

// link is a panel's link to a page.
func link(page string) []cog.Builder[dashboard.DashboardLink] {
	title := "Documentation"
	if strings.HasPrefix(page, "runbooks/") {
		title = "Runbook"
	}
	return []cog.Builder[dashboard.DashboardLink]{
		dashboard.NewDashboardLinkBuilder(title).Type(dashboard.DashboardLinkTypeLink).Url(docs + page).TargetBlank(true),
	}
}

// steps returns thresholds. first is the base colour.
func steps(first string, then ...dashboard.Threshold) *dashboard.ThresholdsConfigBuilder {
	return dashboard.NewThresholdsConfigBuilder().Mode(dashboard.ThresholdsModeAbsolute).
		Steps(append([]dashboard.Threshold{{Color: first}}, then...))
}

// from returns a threshold.
func from(value float64, colour string) dashboard.Threshold {
	return dashboard.Threshold{Value: &value, Color: colour}
}

// figure returns a stat panel for the end of the time range. An exporter that is gone
// shows no data instead of its last value. That needs a colour of its own, or Grafana would use
// the colour of the lowest threshold.
func figure(title, page, description string, width uint32, unit string, thresholds *dashboard.ThresholdsConfigBuilder, expr string) *stat.PanelBuilder {
	noData := special(dashboard.SpecialValueMatchNullAndNan, dashboard.ValueMappingResult{Text: new("unknown"), Color: new(unknown)})
	return stat.NewPanelBuilder().Title(title).Description(description).Links(link(page)).Datasource(source).
		Span(width).Height(statHeight).Unit(unit).NoValue("unknown").Mappings([]dashboard.ValueMapping{{SpecialValueMap: &noData}}).
		Thresholds(thresholds).ColorScheme(byThreshold()).
		ColorMode(common.BigValueColorModeBackground).GraphMode(common.BigValueGraphModeNone).
		ReduceOptions(common.NewReduceDataOptionsBuilder().Calcs([]string{"lastNotNull"})).
		WithTarget(atEnd(expr, "").RefId(refID(0)))
}

func byThreshold() *dashboard.FieldColorBuilder {
	return dashboard.NewFieldColorBuilder().Mode(dashboard.FieldColorModeIdThresholds)
}

// graph returns a time series panel whose axis starts at zero.
func graph(title, page, description string, width uint32, unit string, targets ...*prometheus.DataqueryBuilder) *timeseries.PanelBuilder {
	return lines(title, page, description, width, unit, targets...).AxisSoftMin(0)
}

// lines returns a time series panel whose axis fits the data.
func lines(title, page, description string, width uint32, unit string, targets ...*prometheus.DataqueryBuilder) *timeseries.PanelBuilder {
	b := timeseries.NewPanelBuilder().Title(title).Description(description).Links(link(page)).Datasource(source).
		Span(width).Height(graphHeight).Unit(unit).
		LineWidth(1).FillOpacity(8).ShowPoints(common.VisibilityModeAuto). // a lone sample has no line
		ColorScheme(dashboard.NewFieldColorBuilder().Mode(dashboard.FieldColorModeIdPaletteClassic)).
		Tooltip(common.NewVizTooltipOptionsBuilder().Mode(common.TooltipDisplayModeMulti).Sort(common.SortOrderDescending)).
		Legend(below())
	for i, t := range targets {
		b.WithTarget(t.RefId(refID(i)))
	}
	return b
}

// incidents returns a graph of how long each incident has lasted. Over a week, an incident can be
// a single point. A tooltip shows the text for no value beside the incidents of other times.
func incidents(title, page, description string, target *prometheus.DataqueryBuilder) *timeseries.PanelBuilder {
	return graph(title, page, description, halfWidth, unitSeconds, target).
		ShowPoints(common.VisibilityModeAlways).PointSize(4).NoValue("None seen").
		Legend(below().Calcs([]string{"max"})) // the last value of an ended incident would look current
}

// counts returns a graph of integer counts.
func counts(title, page, description string, targets ...*prometheus.DataqueryBuilder) *timeseries.PanelBuilder {
	return graph(title, page, description, halfWidth, unitExact, targets...).Decimals(0).AxisSoftMax(1)
}

// below returns a legend for many series, with the highest peak first.
func below() *common.VizLegendOptionsBuilder {
	return common.NewVizLegendOptionsBuilder().ShowLegend(true).DisplayMode(common.LegendDisplayModeTable).
		Placement(common.LegendPlacementBottom).Calcs([]string{"lastNotNull", "max"}).SortBy("Max").SortDesc(true)
}

// beside returns a legend for a few series, with their last values.
func beside() *common.VizLegendOptionsBuilder {
	return common.NewVizLegendOptionsBuilder().ShowLegend(true).DisplayMode(common.LegendDisplayModeTable).
		Placement(common.LegendPlacementRight).Width(340).Calcs([]string{"lastNotNull"})
}

// stacked stacks a graph's series.
func stacked(b *timeseries.PanelBuilder) *timeseries.PanelBuilder {
	return b.FillOpacity(45).LineWidth(0).
		Stacking(common.NewStackingConfigBuilder().Mode(common.StackingModeNormal).Group("A"))
}

// coloured sets the colours of series by name.
func coloured(b *timeseries.PanelBuilder, colours map[string]string) *timeseries.PanelBuilder {
	for _, name := range slices.Sorted(maps.Keys(colours)) {
		b.OverrideByRegexp(name, fixedColour(colours[name]))
	}
	return b
}

// fixedColour gives a series one colour, whatever its value.
func fixedColour(colour string) []dashboard.DynamicConfigValue {
	return []dashboard.DynamicConfigValue{{Id: "color", Value: map[string]string{"mode": "fixed", "fixedColor": colour}}}
}

// A column is a table column: a label, or the value of a query.
type column struct {
	label string // empty for a value
	value string // its query
	title string
	unit  string // empty for text
	width int    // 0 for automatic

	properties []dashboard.DynamicConfigValue
}

// field returns the column's name after Grafana has merged the query results.
func (c column) field(values int) string {
	if c.label != "" {
		return c.label
	}
	return "Value #" + refID(values)
}

// columns returns a table panel. The first query determines the rows, and every query
// has one series per row.
func columns(title, page, description string, width, height uint32, sortBy string, list []column) *table.PanelBuilder {
	b := table.NewPanelBuilder().Title(title).Description(description).Links(link(page)).Datasource(source).
		Span(width).Height(height).NoValue("").Filterable(true).ShowHeader(true).
		CellHeight(common.TableCellHeightSm).Footer(common.NewTableFooterOptionsBuilder().Show(false).Reducer([]string{})).
		SortBy([]cog.Builder[common.TableSortByFieldState]{
			common.NewTableSortByFieldStateBuilder().DisplayName(sortBy).Desc(true),
		})
	order, titles, hidden := map[string]int{}, map[string]string{}, map[string]bool{"Time": true, "Value": true}
	values := 0
	for i, c := range list {
		name := c.field(values)
		if c.label == "" {
			b.WithTarget(prometheus.NewDataqueryBuilder().Datasource(source).Expr(c.value).
				Instant().Format(prometheus.PromQueryFormatTable).RefId(refID(values)))
			values++
		}
		order[name] = i
		if c.title == "" {
			hidden[name] = true
			continue
		}
		titles[name] = c.title
		properties := slices.Clone(c.properties)
		if c.unit != "" {
			properties = append(properties, dashboard.DynamicConfigValue{Id: "unit", Value: c.unit})
		}
		if c.width > 0 {
			properties = append(properties, dashboard.DynamicConfigValue{Id: "custom.width", Value: c.width})
		}
		if len(properties) > 0 {
			b.OverrideByName(c.title, properties)
		}
	}
	b.WithTransformation(dashboard.DataTransformerConfig{Id: "merge", Options: map[string]any{}})
	return b.WithTransformation(dashboard.DataTransformerConfig{Id: "organize", Options: map[string]any{
		"excludeByName": hidden, "indexByName": order, "renameByName": titles,
	}})
}

// inColours sets cell backgrounds by value.
func inColours(colours map[string]string) []dashboard.DynamicConfigValue {
	options := make(map[string]dashboard.ValueMappingResult)
	for i, word := range slices.Sorted(maps.Keys(colours)) {
		options[word] = dashboard.ValueMappingResult{Color: new(colours[word]), Index: new(int32(i))}
	}
	return []dashboard.DynamicConfigValue{
		{Id: "mappings", Value: []dashboard.ValueMap{{Type: dashboard.MappingTypeValueToText, Options: options}}},
		{Id: "custom.cellOptions", Value: map[string]string{"type": "color-background", "mode": "basic"}},
	}
}

// instead displays one cell value as another.
func instead(word, shown string) []dashboard.DynamicConfigValue {
	return []dashboard.DynamicConfigValue{{Id: "mappings", Value: []dashboard.ValueMap{{
		Type: dashboard.MappingTypeValueToText, Options: map[string]dashboard.ValueMappingResult{word: {Text: &shown, Index: new(int32(0))}},
	}}}}
}

// hideNaN leaves a cell blank whose value is NaN.
var hideNaN = []dashboard.DynamicConfigValue{{Id: "mappings", Value: []dashboard.SpecialValueMap{
	special(dashboard.SpecialValueMatchNaN, dashboard.ValueMappingResult{Text: new(" ")}),
}}}

// special displays a value that is no number.
func special(match dashboard.SpecialValueMatch, result dashboard.ValueMappingResult) dashboard.SpecialValueMap {
	return dashboard.SpecialValueMap{
		Type:    dashboard.MappingTypeSpecialValue,
		Options: dashboard.DashboardSpecialValueMapOptions{Match: match, Result: result},
	}
}

// leadsTo links the cells of a column to a URL.
func leadsTo(title, url string, elsewhere bool) []dashboard.DynamicConfigValue {
	return []dashboard.DynamicConfigValue{{Id: "links", Value: []map[string]any{
		{"title": title, "url": url, "targetBlank": elsewhere},
	}}}
}

// dashboardURL opens a dashboard with the current time range, for the cluster of a table
// row. The Cluster variable may be All, and clusters can have the same names.
func dashboardURL(uid, variables string) string {
	return "/d/" + uid + "?${datasource:queryparam}&var-cluster=${__data.fields.cluster:percentencode}&${__url_time_range}&" + variables
}

// Links from a table row to the dashboards with more detail.
var (
	toGroup     = leadsTo("Open this group", dashboardURL(groupsUID, "var-group=${__data.fields.group:percentencode}"), false)
	toPartition = leadsTo("Open this partition", dashboardURL(transactionsUID, "var-topic=${__data.fields.topic:percentencode}&var-partition=${__data.fields.partition:percentencode}"), false)
)

// Notes for panels that are empty in some deployments. test/e2e/alerts relies on them.
const (
	needsStandalone = " Needs a standalone exporter."
	needsPartitions = " Needs granularity partition to cover all partitions."
	needsLog        = " Needs a standalone exporter with the txnlog collector."
)

// bars returns a bar gauge for the end of the time range.
func bars(title, page, description string, width uint32, unit, expr, legend string) *bargauge.PanelBuilder {
	return bargauge.NewPanelBuilder().Title(title).Description(description).Links(link(page)).Datasource(source).
		Span(width).Height(graphHeight).Unit(unit).Min(0).Max(1).
		Orientation(common.VizOrientationHorizontal).DisplayMode(common.BarGaugeDisplayModeBasic).
		ReduceOptions(common.NewReduceDataOptionsBuilder().Calcs([]string{"lastNotNull"})).
		ColorScheme(dashboard.NewFieldColorBuilder().Mode(dashboard.FieldColorModeIdFixed).FixedColor(neutral)).
		WithTarget(atEnd(expr, legend).RefId(refID(0)))
}
