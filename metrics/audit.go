package metrics

import (
	"github.com/lso-exporter/lso-exporter/lag"
)

// auditSources are the metrics of the cluster audit.
var auditSources = []source{
	declare(Metric{
		Name: "kafka_cluster_audit_info", Type: Gauge, Collector: "audit",
		Meaning: "Always 1. One series per audit check, with its result (good, weak or not_checked) and the property value or count found. Updated every audit.interval.",
	}, nil, []string{"check", "result", "value"}, func(o *objects) []labelled[*lag.Check] { return o.checks },
		func(c *lag.Check, add emit) { add(1, string(c.Name), string(c.Result), c.Value) }),
}

// addChecks lists the checks of the view's audit.
func (o *objects) addChecks(audit *lag.Audit) {
	if audit == nil {
		return
	}
	for i := range audit.Checks {
		o.checks = append(o.checks, labelled[*lag.Check]{&audit.Checks[i], o.commonLabels})
	}
}
