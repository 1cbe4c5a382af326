package chart

import (
	"strings"
	"testing"
)

// Invalid values are rejected before rendering, with one line that names the value and the cause.
func TestWrongValuesAreRefused(t *testing.T) {
	for _, c := range []struct {
		name, values string
		says         []string // parts of the message
	}{
		{"a key that does not exist", `replica: 2`, []string{"additional properties 'replica' not allowed"}},
		{"a key of a section that does not exist", `image: {repo: x}`, []string{"at '/image'", "additional properties 'repo' not allowed"}},
		{"routes without a receiver", `alertmanager: {enabled: true, pager: {webhookConfigs: [{url: "http://a"}]}}`, []string{"alertmanager.tickets has no receiver"}},
		{"a test without rules", `rules: {test: true}`, []string{"rules.test needs rules.enabled"}},
		{"negative replicas", `replicas: -1`, []string{"at '/replicas'", "minimum: got -1, want 0"}},
		{"a text for a number", `port: "10308"`, []string{"at '/port'", "got string, want integer"}},
		{"an invalid port", `port: 70000`, []string{"at '/port'", "maximum: got 70,000, want 65,535"}},
		{"root", `user: 0`, []string{"at '/user'", "minimum: got 0, want 1"}},
		{"a monitor of another kind", `monitor: {kind: podmonitor}`, []string{"at '/monitor/kind'", "value must be one of 'none', 'PodMonitor', 'ServiceMonitor'"}},
		{"an interval without a unit", `monitor: {interval: "15"}`, []string{"at '/monitor/interval'", "does not match pattern"}},
		{"a label that is not a string", `podLabels: {a: 1}`, []string{"at '/podLabels/a'", "got number, want string"}},
		{"a secret in the wrong place", `secrets: {password: hunter2}`, []string{"at '/secrets/password'", "got string, want object"}},
		{"a Secret that is both existing and generated", `secrets: {login: {existingSecret: a, data: {b: c}}}`, []string{"at '/secrets/login'", "maxProperties: got 2, want 1"}},
		{"an invalid name", `secrets: {Login: {existingSecret: a}}`, []string{"at '/secrets'", "additional properties 'Login' not allowed"}},
		{"an instance with a value of the release", `instances: {a: {port: 1}}`, []string{"at '/instances/a'", "additional properties 'port' not allowed"}},
		{"an instance with a long name", `instances: {` + strings.Repeat("a", 21) + `: {}}`, []string{"at '/instances'", "additional properties '" + strings.Repeat("a", 21) + "' not allowed"}},
		{"an invalid quantity", `resources: {limits: {memory: 1 GB}}`, []string{"at '/resources/limits/memory'", "does not match pattern"}},
		{"a resource that a container has not", `resources: {limits: {disk: 1Gi}}`, []string{"at '/resources/limits'", "additional properties 'disk' not allowed"}},
		{"a peer with another key", `networkPolicy: {from: [{pods: {}}]}`, []string{"at '/networkPolicy/from/0'", "additional properties 'pods' not allowed"}},
		{"an invalid digest", `image: {digest: "sha256:0"}`, []string{"at '/image/digest'", "does not match pattern"}},
		{"an affinity with another key", `affinity: {nodeAffinity: {required: []}}`, []string{"at '/affinity/nodeAffinity'", "additional properties 'required' not allowed"}},
		{"a folder of the host", `volumes: [{name: a, hostPath: {path: /}}]`, []string{"at '/volumes/0'", "additional properties 'hostPath' not allowed"}},
		{"a label by which pods are found", `commonLabels: {app.kubernetes.io/name: other}`, []string{"at '/commonLabels/app.kubernetes.io~1name'"}},
		{"pod security", `securityContext: {privileged: true}`, []string{"additional properties 'securityContext' not allowed"}},

		{"no image", `image: {repository: ""}`, []string{"image.repository is not set: name the image"}},
		{"reserved label", `config: {cluster_label: topic}`, []string{"cluster_label must be an unused label name"}},
		{"invalid label", `config: {cluster_label: a-b}`, []string{"cluster_label must be an unused label name"}},
		{"no brokers", `config: {kafka: {brokers: []}}`, []string{"config: kafka.brokers is empty: list at least one host:port"}},
		{"an instance without brokers", `instances: {a: {config: {kafka: {brokers: []}}}}`, []string{"instances.a.config: kafka.brokers is empty"}},
		{"a setting that the chart manages", `config: {web: {listen_address: [":1"]}}`, []string{"config: web.listen_address is set by the chart: remove it and use the values port and web.existingSecret"}},
		{"a password in the configuration", `config: {kafka: {sasl: {password: hunter2}}}`, []string{"config: kafka.sasl.password would be stored in a ConfigMap: put it into a Secret"}},
		{"a client secret in the configuration", `instances: {a: {config: {kafka: {sasl: {oauth: {client_secret: hunter2}}}}}}`, []string{"instances.a.config: kafka.sasl.oauth.client_secret would be stored in a ConfigMap"}},
		{"a key that the exporter does not know", `config: {kafka: {broker: a}}`, []string{"at '/config/kafka'", "additional properties 'broker' not allowed"}},
		{"a value that the exporter does not know", `config: {granularity: topics}`, []string{"at '/config/granularity'", "value must be one of 'partition', 'topic', 'group'"}},
		{"a secret that is not mounted", `config: {kafka: {sasl: {password: "file:/etc/lso-exporter/secrets/login/password"}}}`, []string{"names /etc/lso-exporter/secrets/login, and secrets.login is not set"}},
		{"replicas of shards", `{shards: 2, replicas: 2}`, []string{"shards cannot be combined"}},
		{"one port for two", `{web: {existingSecret: web, healthPort: 10308}}`, []string{"port and web.healthPort are the same: choose another one"}},
		{"a budget for one pod", `podDisruptionBudget: {enabled: true}`, []string{"podDisruptionBudget.enabled: no exporter has more than one replica"}},
	} {
		refused(t, c.name, standalone, []string{minimal, c.values}, c.says)
	}
	for _, c := range []struct {
		name, values string
		says         []string
	}{
		{"a key that does not exist", `replicas: 2`, []string{"lso-exporter-sidecar", "additional properties 'replicas' not allowed"}},
		{"rules", `rules: {enabled: true}`, []string{"exporter.enabled=false,rules.enabled=true"}},
		{"an invalid choice", `native: true`, []string{"at '/native'", "value must be one of 'auto', 'always', 'never'"}},
		{"root", `user: 0`, []string{"at '/user'", "minimum: got 0, want 1"}},
		{"no image", `image: {repository: ""}`, []string{"image.repository is not set"}},
		{"no brokers", `config: {kafka: {brokers: []}}`, []string{"lso-exporter-sidecar: config: kafka.brokers is empty"}},
		{"a setting that the chart manages", `config: {web: {listen_address: [":1"]}}`, []string{"lso-exporter-sidecar: config.web.listen_address is set by the chart"}},
		{"pages that the probe cannot ask for", `config: {web: {config_file: web.yml}}`, []string{"lso-exporter-sidecar: config.web.config_file, config.web.health_listen_address: the sidecar has one plaintext port"}},
		{"a password in the configuration", `config: {kafka: {sasl: {password: hunter2}}}`, []string{"lso-exporter-sidecar: config: kafka.sasl.password would be stored in a ConfigMap"}},
		{"a secret that is not mounted", `config: {cluster: /etc/lso-exporter/secrets/ca/ca.crt}`, []string{"lso-exporter-sidecar: config: a setting names /etc/lso-exporter/secrets/ca, and secrets.ca is not set"}},
	} {
		refused(t, "sidecar: "+c.name, application, []string{minimalSidecar, "lso-exporter-sidecar:\n  " + c.values + "\n"}, c.says)
	}
}

func TestWrongResourcesAreRefused(t *testing.T) {
	for resources, says := range map[string]string{
		`{limits: {memory: 128m}}`:                      "resources.limits.memory is 128m, and m means millibytes",
		`{requests: {ephemeral-storage: 10m}}`:          "resources.requests.ephemeral-storage is 10m, and m means millibytes",
		`{limits: {memory: 128}}`:                       "resources.limits.memory is 128, which is less than 1Mi",
		`{limits: {memory: 16Mi}}`:                      "resources.limits.memory is 16Mi, below the request of",
		`{requests: {memory: 1Gi}}`:                     "below the request of 1Gi",
		`{limits: {cpu: 5m}}`:                           "resources.limits.cpu is 5m, below the request of",
		`{limits: {cpu: 0}}`:                            "resources.limits.cpu is 0, below the request of",
		`{requests: {cpu: 0.6}, limits: {cpu: "500m"}}`: "resources.limits.cpu is 500m, below the request of 0.6",
		`{requests: {cpu: 100Mi}}`:                      "resources.requests.cpu is 100Mi: use cores or millicores",
	} {
		refused(t, resources, standalone, []string{minimal, "resources: " + resources}, []string{says})
		refused(t, "sidecar: "+resources, application, []string{minimalSidecar, library + ": {resources: " + resources + "}"}, []string{says})
	}
	refused(t, "instance", standalone, []string{minimal, `instances: {a: {resources: {limits: {memory: 16Mi}}}}`}, []string{"instances.a.resources.limits.memory is 16Mi, below the request of 64Mi"})
	mustRender(t, standalone, "1.37.3", minimal, `resources: {requests: {cpu: 700m, memory: 1073741824}, limits: {cpu: 0.7, memory: 1Gi}}`)
}

// longestMessage limits an error to a readable length.
const longestMessage = 600

func refused(t *testing.T, name, chart string, values, says []string) {
	t.Helper()
	_, err := render(t, chart, "1.37.3", values...)
	if err == nil {
		t.Errorf("%s: not refused", name)
		return
	}
	message := err.Error()
	for _, part := range says {
		if !strings.Contains(message, part) {
			t.Errorf("%s: the message\n%s\ndoes not say %q", name, message, part)
		}
	}
	if strings.Contains(message, "hunter2") {
		t.Errorf("%s: the message shows the secret:\n%s", name, message)
	}
	if len(message) > longestMessage {
		t.Errorf("%s: the message is too long to be read:\n%s", name, message)
	}
}

// The charts' default values pass their schemas once the required values are set.
func TestDefaultsAreValid(t *testing.T) {
	for _, version := range []string{"1.28.15", "1.29.15", "1.37.3"} {
		mustRender(t, standalone, version, minimal)
		mustRender(t, application, version, minimalSidecar)
	}
	if _, err := render(t, standalone, "1.28.15"); err == nil {
		t.Error("rendered without brokers")
	}
}
