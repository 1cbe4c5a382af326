package alerting

import "fmt"

// restarting returns an exporter that restarts at an interval, between two minutes.
func restarting(e *exporter, every, from, until float64) *exporter {
	e.sweeps = true
	for m := from; m < until; m += every {
		e.starts = append(e.starts, m)
	}
	return e
}

// successive returns the pods that fill one place in a deployment. Each is replaced at one of some minutes.
func successive(workload, place string, replaced ...float64) (pods []*exporter) {
	const end = 1000
	c, start := readable(blue), 0.0
	for i, until := range append(replaced, end) {
		pods = append(pods, &exporter{
			of: c, workload: workload, instance: fmt.Sprint(place, i), up: between(start, until), removed: true, sweeps: true,
		})
		start = until
	}
	return pods
}

// rolledOut returns some replicas, which are replaced a minute apart in each rollout.
func rolledOut(workload string, replicas int, rollouts ...float64) (pods []*exporter) {
	for replica := range replicas {
		var replaced []float64
		for _, m := range rollouts {
			replaced = append(replaced, m+float64(replica))
		}
		pods = append(pods, successive(workload, fmt.Sprint("pod-", replica, "-"), replaced...)...)
	}
	return pods
}

var restartStories = []story{
	{
		name: "an exporter restarts every two minutes, and is fixed", minutes: 40,
		exporters: []*exporter{restarting(watched(readable(blue)), 2, 4, 21)},
		firing:    []firing{{"LSOExporterRestarting", of("job", "lso-exporter"), 10, 34}},
	},
	{
		name: "an exporter restarts after Kubernetes' longest backoff", minutes: 45,
		exporters: []*exporter{restarting(watched(readable(blue)), 9, 9, 45).with(func(e *exporter) {
			e.up = func(m float64) bool { return int(m)%9 < 5 }
		})},
		firing: []firing{{"LSOExporterRestarting", of("job", "lso-exporter"), 36, 45}},
	},
	{
		name: "an exporter dies before its second sweep", minutes: 12,
		exporters: []*exporter{restarting(watched(readable(blue)), 2, 2, 13).with(func(e *exporter) {
			e.up, e.sweeps, e.startTime = func(m float64) bool { return int(m*4)%8 == 0 }, false, true
		})},
		firing: []firing{{"LSOExporterRestarting", of("job", "lso-exporter"), 8, 12}},
	},
	{
		name: "a sidecar restarts again and again", minutes: 12,
		exporters: []*exporter{restarting(sidecarOf("billing", "billing-0", readable(blue)), 2, 2, 13), healthySidecar()},
		firing:    []firing{{"LSOExporterRestarting", inShop(of("job", "shop/billing-lso-exporter")), 8, 12}},
	},
	{
		name: "the exporter's pod is evicted again and again", minutes: 30,
		exporters: successive("", "pod-", 3, 6, 9, 12),
		firing:    []firing{{"LSOExporterRestarting", of("job", "lso-exporter"), 12, 26}},
	},
	{
		name: "a deployment, its correction and a rollback", minutes: 15,
		exporters: []*exporter{restarting(watched(readable(blue)), 3, 3, 10)},
	},
	{name: "three rollouts of four replicas", minutes: 20, exporters: rolledOut("", 4, 2, 7, 12)},
	{name: "an application's pods are replaced again and again", minutes: 20, exporters: rolledOut("shop/billing", 2, 2, 5, 8, 11, 14)},
	{
		name: "five replicas are scaled down to one", minutes: 15,
		exporters: func() []*exporter {
			pods := rolledOut("", 5)
			for _, e := range pods[1:] {
				e.up = between(0, 12)
			}
			return pods
		}(),
	},
}
