package generate

import "fmt"

// A reading turns a selector into one value per series. A query that takes a reading can give a
// table its present value, a graph its peaks, and [top] its ranking.
//
// Readings apply to selectors and never to subqueries, on which older versions of Mimir and Thanos
// evaluate "@ end()" wrongly.
type reading func(selector string) string

// The windows of range selectors.
const (
	// eachStep covers a step of a graph, and at least one scrape. $__interval may hold none. See [overRates].
	eachStep = "[$__rate_interval]"
	// wholeRange is the dashboard's time range, at every step.
	wholeRange = "[$__range] @ end()"
)

var (
	// stepPeak keeps an incident that is shorter than a step of a graph.
	stepPeak = within("max_over_time", eachStep)
	// rangePeak needs no sample at the end of the time range, which may be in the future.
	rangePeak = within("max_over_time", wholeRange)

	rate          = within("rate", eachStep)
	rangeIncrease = within("increase", wholeRange)
)

// present reads the latest sample.
func present(selector string) string { return selector }

// within returns the reading that applies a function to a window.
func within(function, window string) reading {
	return func(selector string) string { return function + "(" + selector + window + ")" }
}

// A measure is a query with one series per subject, for any reading.
type measure func(reading) string

// gauge measures one metric.
func gauge(by, name string) measure {
	return func(read reading) string { return maxBy(by, read(of(name))) }
}

// top limits a query to the n subjects with the highest rank, which has one series per subject.
// A graph must rank by [wholeRange], so that it shows the same subjects at every step.
func top(n int, by, query, rank string) string {
	return fmt.Sprintf("(%s)\nand on (%s) topk(%d, %s)", query, by, n, rank)
}

// worst returns the peaks of the n subjects that were highest at any time of the range.
func worst(n int, by string, m measure) string { return top(n, by, m(stepPeak), m(rangePeak)) }
