// Package e2e tests the exporter end to end. It sweeps a simulated or real cluster and
// is scraped over HTTP. The oracle verifies every scrape.
//
// Scenarios with exact values are under testdata. They use the language of package
// scenario, with extra verbs for the exporter (verbs_test.go). Every metric in the
// catalogue has an exact value in at least one of them.
//
//	both        give the same samples on the simulator and on a real Kafka
//	long        like both, but too slow on a real Kafka for every run
//	simulated   need simulated time or faults, or check the exporter's own metrics
//	rights      run the exporter with few ACLs, on both clusters
package e2e
