package alerting

import "github.com/lso-exporter/lso-exporter/judge/condition"

// sidecarOf returns a sidecar of a workload in the namespace shop.
func sidecarOf(workload, pod string, c *cluster) *exporter {
	return &exporter{of: c, workload: "shop/" + workload, instance: pod}
}

// with changes an exporter.
func (e *exporter) with(change func(*exporter)) *exporter {
	change(e)
	return e
}

// inShop adds the namespace to an alert's labels.
func inShop(l map[string]string) map[string]string {
	l["namespace"] = "shop"
	return l
}

// ofPod returns the labels of an alert on a sidecar.
func ofPod(workload, pod string) map[string]string {
	return inShop(of("job", "shop/"+workload+"-lso-exporter", "instance", pod))
}

// ofUnscraped is ofPod for a sidecar whose cluster is unknown.
func ofUnscraped(workload, pod string) map[string]string {
	l := ofPod(workload, pod)
	delete(l, "cluster")
	return l
}

func healthySidecar() *exporter {
	return sidecarOf("calm", "calm-0", readable(blue))
}

// stalledFor has a stall from minute 2, and a stopped group from the start.
func stalledFor(minutes float64) *cluster {
	return having(stall(2, 2+minutes), stop(0, 2+minutes))
}

// besideStandalone has three exporters of one stall. The producer's sidecar sees no group.
func besideStandalone() []*exporter {
	return []*exporter{
		watched(stalledFor(18)),
		{of: stalledFor(18), workload: "accounts/billing", instance: "billing-0"},
		sidecarOf("checkout", "checkout-0", having(stall(2, 20).with(func(r *report) { r.writes = true }))),
	}
}

// unreachableSidecars has one that Prometheus never reaches, and one that reaches no broker.
func unreachableSidecars() []*exporter {
	return []*exporter{
		sidecarOf("walled", "walled-0", &cluster{}).with(func(e *exporter) { e.up = never }),
		sidecarOf("cut", "cut-0", empty(blue)).with(func(e *exporter) { e.incomplete = always }),
	}
}

// rollouts replaces the pod of a workload every three minutes.
func rollouts(workload string, change func(e *exporter, running present)) (pods []*exporter) {
	for i, pod := range []string{"p0", "p1", "p2", "p3"} {
		e := sidecarOf(workload, pod, empty(blue))
		e.listed = between(3*float64(i), 3*float64(i+1)+0.5)
		change(e, e.listed)
		pods = append(pods, e)
	}
	return pods
}

// blindPod is a sidecar of the workload cut that reaches no broker.
func blindPod(pod string, running present) *exporter {
	return sidecarOf("cut", pod, empty(blue)).with(func(e *exporter) { e.listed, e.up, e.incomplete = running, running, always })
}

func ofClusterID(name, id, instance string) *exporter {
	return &exporter{of: &cluster{name: name, extra: []extra{{clusterInfo, []string{"cluster_id", id}, 1, nil}}}, instance: instance}
}

func conflicting() []*exporter {
	return []*exporter{ofClusterID("", "A", "a"), ofClusterID(blue, "A", "b"), ofClusterID(green, "B", "c"), ofClusterID(green, "C", "d"), ofClusterID("red", "D", "e"), ofClusterID("red", "D", "f")}
}

// blindFrom returns a sidecar of stalledFor(30), and its successor that reaches no broker.
func blindFrom(minute, until float64, successor string) []*exporter {
	reading := func(m float64) bool { return m < minute || m >= until }
	return []*exporter{
		healthySidecar(),
		sidecarOf("billing", "billing-a", stalledFor(30)).with(func(e *exporter) { e.up, e.removed, e.starts = reading, true, []float64{until} }),
		sidecarOf("billing", successor, empty(blue)).with(func(e *exporter) {
			e.up, e.removed, e.incomplete = between(minute+1, until), true, always
		}),
	}
}

// stoppedForRepair returns a sidecar with four pages, whose workload has no pod from minute 10 until minute 45.
func stoppedForRepair() []*exporter {
	onOrders := func(k *condition.Kind) report {
		return hang(0, forever).with(func(r *report) { r.kind = k })
	}
	broken := having(onOrders(condition.Hanging), onOrders(condition.Ownerless), onOrders(condition.Undelivered), stop(0, forever))
	return []*exporter{
		healthySidecar(),
		sidecarOf("billing", "billing-a", broken).with(func(e *exporter) { e.up, e.removed = between(0, 10), true }),
		sidecarOf("billing", "billing-b", having()).with(func(e *exporter) { e.up, e.removed = from(45), true }),
	}
}

var sidecarStories = []story{
	{
		name: "the pages on a hang outlast their workload, and end when it returns", minutes: 53,
		exporters: stoppedForRepair(),
		firing: []firing{
			{"KafkaTransactionHanging", inShop(stalledPartitionLabels()), 0, 49},
			{"KafkaTransactionOwnerless", inShop(stalledPartitionLabels()), 0, 49},
			{"KafkaTransactionUndelivered", inShop(orders0()), 0, 49},
			{unconfirmed, inShop(orders0()), 50, 53},
			{"KafkaGroupStopped", inShop(billing()), 5, 30},
		},
	},
	{
		name: "a standalone exporter beside sidecars raises one alert, in the producer's namespace", minutes: 14,
		exporters: besideStandalone(),
		firing: []firing{
			{"KafkaLSOStalled", inShop(stalledPartitionLabels()), 12, 14},
			{"KafkaGroupStopped", of("group", "billing", "topic", "orders", "namespace", "accounts"), 5, 14},
		},
	},
	{
		name: "an alert keeps its labels when a sidecar appears or leaves", minutes: 20,
		exporters: []*exporter{
			watched(stalledFor(30)),
			sidecarOf("billing", "billing-0", stalledFor(30)).with(func(e *exporter) { e.up, e.removed = between(8, 15), true }),
		},
		firing: []firing{{"KafkaGroupStopped", billing(), 5, 20}, {"KafkaLSOStalled", inShop(stalledPartitionLabels()), 12, 20}},
	},
	{
		name: "one healthy sidecar does not hide those that are blind from the start", minutes: 8,
		exporters: append(unreachableSidecars(), healthySidecar()),
		firing: []firing{
			{"LSOExporterTargetDown", ofUnscraped("walled", "walled-0"), 5, 8},
			{"LSOExporterTargetBlind", ofPod("cut", "cut-0"), 5, 8},
		},
	},
	{
		name: "the only sidecar was never scraped", minutes: 6,
		exporters: unreachableSidecars()[:1],
		firing:    []firing{{"LSOExporterTargetDown", ofUnscraped("walled", "walled-0"), 5, 6}, {"LSOExporterDown", map[string]string{}, 5, 6}},
	},
	{
		name: "the application responds on the sidecar's port", minutes: 6,
		exporters: []*exporter{healthySidecar(), sidecarOf("taken", "taken-0", &cluster{}).with(func(e *exporter) { e.without = []string{""} })},
		firing:    []firing{{"LSOExporterTargetDown", ofUnscraped("taken", "taken-0"), 5, 6}},
	},
	{
		name: "rollouts do not hide a workload that cannot be scraped", minutes: 11,
		exporters: append(rollouts("walled", func(e *exporter, _ present) { e.up = never }), healthySidecar()),
		firing: []firing{
			{"LSOExporterTargetDown", ofUnscraped("walled", "p1"), 5, 6},
			{"LSOExporterTargetDown", ofUnscraped("walled", "p2"), 6, 9},
			{"LSOExporterTargetDown", ofUnscraped("walled", "p3"), 9, 11},
		},
	},
	{
		name: "rollouts do not hide a workload that reaches no broker", minutes: 8,
		exporters: append(rollouts("cut", func(e *exporter, running present) { e.up, e.incomplete = running, always }), healthySidecar()),
		firing: []firing{
			{"LSOExporterTargetBlind", ofPod("cut", "p1"), 5, 6},
			{"LSOExporterTargetBlind", ofPod("cut", "p2"), 6, 8},
		},
	},
	{
		name: "the alert of a blind workload that is created again does not flap", minutes: 17,
		exporters: []*exporter{healthySidecar(), blindPod("p0", between(0, 3)), blindPod("p1", between(10, 18))},
		firing:    []firing{{"LSOExporterTargetBlind", ofPod("cut", "p1"), 10, 17}},
	},
	{
		name: "the first scrape of each new pod fails", minutes: 12,
		exporters: rollouts("slow", func(e *exporter, running present) {
			e.up = func(m float64) bool { return running(m) && running(m-1) }
		}),
	},
	{
		name: "the only workload is a CronJob, and is then scaled to zero", minutes: 30,
		exporters: []*exporter{healthySidecar().with(func(e *exporter) {
			e.up, e.removed = func(m float64) bool { return m < 1 || (m >= 8 && m < 9) }, true
		})},
	},
	{
		name: "a standalone exporter is no longer a target", minutes: 10,
		exporters: []*exporter{{of: empty(blue), instance: "a:10308", up: between(0, 3), removed: true}},
		firing:    []firing{{"LSOExporterDown", of(), 8, 10}},
	},
	{
		name: "a sidecar does not hide the removal of the standalone exporter", minutes: 68,
		exporters: []*exporter{
			healthySidecar(),
			{of: empty(blue), instance: "a:10308", up: between(0, 3), removed: true},
			{of: empty(blue), instance: "b:10308", up: from(65), removed: true},
		},
		firing: []firing{{"LSOExporterAbsent", of(), 63, 65}},
	},
	{
		name: "sidecars need no standalone exporter", minutes: 64,
		exporters: []*exporter{healthySidecar()},
	},
	{
		name: "alerts continue while their sidecar cannot be scraped", minutes: 44,
		exporters: []*exporter{healthySidecar(), sidecarOf("billing", "billing-a", stalledFor(30)).with(func(e *exporter) { e.up = between(15, 36).not() })},
		firing: []firing{
			{"KafkaGroupStopped", inShop(billing()), 5, 40}, {"KafkaLSOStalled", inShop(stalledPartitionLabels()), 12, 40},
			{"LSOExporterTargetDown", ofPod("billing", "billing-a"), 20, 35},
		},
	},
	{
		name: "alerts continue while their sidecar's successor reaches no broker", minutes: 38,
		exporters: blindFrom(15, 29, "billing-b"),
		firing: []firing{
			{"KafkaGroupStopped", inShop(billing()), 5, 36}, {"KafkaLSOStalled", inShop(stalledPartitionLabels()), 12, 36},
			{"LSOExporterTargetBlind", ofPod("billing", "billing-b"), 21, 28},
			{"LSOExporterIncomplete", ofPod("billing", "billing-b"), 31, 31},
		},
	},
	{
		name: "another exporter resolves the alerts of a blind sidecar", minutes: 26,
		exporters: []*exporter{watched(stalledFor(18)), sidecarOf("billing", "billing-a", stalledFor(18)).with(func(e *exporter) { e.up = between(0, 15) })},
		firing: []firing{
			{"KafkaGroupStopped", inShop(billing()), 5, 24}, {"KafkaLSOStalled", inShop(stalledPartitionLabels()), 12, 24},
			{"LSOExporterTargetDown", ofPod("billing", "billing-a"), 20, 26},
		},
	},
	{
		name: "alerts end after their workload", minutes: 36,
		exporters: []*exporter{healthySidecar(), sidecarOf("billing", "billing-a", stalledFor(30)).with(func(e *exporter) { e.up, e.removed = between(0, 15), true })},
		firing:    []firing{{"KafkaGroupStopped", inShop(billing()), 5, 35}, {"KafkaLSOStalled", inShop(stalledPartitionLabels()), 12, 35}},
	},
	{
		name: "healthy sidecars do not resolve the alerts of a blind standalone exporter", minutes: 24,
		exporters: []*exporter{healthySidecar(), watched(stalledFor(30)).with(func(e *exporter) { e.up = between(0, 15) })},
		firing: []firing{
			{"KafkaGroupStopped", billing(), 5, 24}, {"KafkaLSOStalled", stalledPartitionLabels(), 12, 24}, {"LSOExporterTargetDown", exporterA(), 20, 24},
		},
	},
	{
		name: "one cluster under two names, and two under one", minutes: 6,
		exporters: conflicting(),
		firing: []firing{
			{"LSOExporterClusterConflict", map[string]string{"cluster_id": "A"}, 5, 6},
			{"LSOExporterClusterConflict", in(green, of()), 5, 6},
		},
	},
}
