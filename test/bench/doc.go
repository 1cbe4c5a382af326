// Package bench measures the cost of a sweep, a scrape and a produced record. The
// baselines are a lag exporter built on kadm, a response rendered for each scrape, and
// franz-go's fake cluster. Both sides alternate in one benchmark, so their ratio holds
// on a busy machine. README.md has the commands and results.
package bench
