// Command lso-exporter monitors the last stable offsets, high watermarks and consumer
// groups of a Kafka cluster and serves them as Prometheus metrics.
package main

import "github.com/lso-exporter/lso-exporter/cmd/lso-exporter/command"

func main() { command.Main() }
