# See README.md. values.schema.json rejects unknown values.

# If false, the chart renders nothing. Use it as a dependency's condition.
enabled: true

exporter:
  # If false, only the rules and the dashboard are installed, for sidecars.
  enabled: true

image:
  # deploy/publish sets this to the registry that it pushes to (docs/reference/image.md).
  repository: ghcr.io/lso-exporter/lso-exporter
  # Default: the chart's appVersion, which only a published release has. For your own build,
  # set the tag that deploy/image/build prints. A digest (sha256:...) takes precedence.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets in the release's namespace.
  pullSecrets: []

# Bootstrap servers, as host:port. Overrides config.kafka.brokers.
bootstrapServer: ""

# A Secret with a Java or librdkafka client properties file and the keystores it names.
# Relative paths in the file resolve in mountPath.
commandConfig:
  existingSecret: ""
  key: client.properties
  mountPath: /etc/lso-exporter/client

# The exporter's configuration file (docs/reference/configuration.md). The chart sets the listen
# addresses and web.config_file. It does not reach sidecars, which need their own settings.
config:
  kafka:
    # Required, unless bootstrapServer or commandConfig supplies them.
    brokers: []

# Confirms that the sidecars have their own thresholds on Kafka. Without it, a release that has
# monitor.sidecars, or runs no exporter, refuses such a threshold or applications in config.
sidecarsHaveThresholds: false

# Several exporters that each monitor part of the cluster, by name. An instance's
# config is merged over the one above; lists are replaced.
#
# instances:
#   payments:
#     config:
#       groups: {include: "payments-.*"}
#       topics: {include: "payments\\..*"}
#   rest:
#     config:
#       groups: {exclude: "payments-.*"}
#       topics: {exclude: "payments\\..*"}
#     resources: {limits: {memory: 512Mi}}
instances: {}

# With more than 1, a StatefulSet of that many pods shares the cluster by hash of topic
# and group (docs/guides/scaling.md). It cannot be combined with instances or replicas.
shards: 1

# Pods per exporter. The rules and the dashboard deduplicate their series.
replicas: 1

# Secrets to mount at /etc/lso-exporter/secrets/NAME. Each is an existing Secret, or
# one that the chart creates from data.
#
# secrets:
#   kafka: {existingSecret: lso-exporter}         # …/secrets/kafka/user.crt
#   cluster-ca: {existingSecret: my-cluster-ca}   # …/secrets/cluster-ca/ca.crt
#   sasl: {data: {password: not-in-version-control}}
secrets: {}

# Replace the pods when the configuration changes. By default the exporter reloads it
# and keeps its history.
restartOnChange: false

# The HTTP port.
port: 10308

web:
  # A Secret with web.yml, a web configuration file of Prometheus' exporter toolkit,
  # and the files that it names, for TLS and basic authentication.
  existingSecret: ""
  # Whether web.yml has a tls_server_config: the monitor uses HTTPS.
  https: false
  # With existingSecret, the probes use this plaintext port, because they cannot
  # authenticate.
  healthPort: 10309

service:
  enabled: true
  annotations: {}

# How the Prometheus operator finds the exporter: PodMonitor, ServiceMonitor, or none.
monitor:
  kind: none
  # Also a PodMonitor for the sidecars of all namespaces. Enable it in one release per
  # Prometheus, instead of the sidecars' own PodMonitors.
  sidecars: false
  # Labels that match your Prometheus' monitor selector.
  labels: {}
  # Default: Prometheus' global settings.
  interval: ""
  scrapeTimeout: ""
  relabelings: []
  metricRelabelings: []
  # Prometheus' credentials and CA, for web.existingSecret.
  basicAuth: {}
  tlsConfig: {}

# A PrometheusRule that forwards the alerts of all exporters and sidecars. Enable it in one
# release per Prometheus.
rules:
  enabled: false
  # Labels that match your Prometheus' ruleSelector.
  labels: {}
  # Labels added to every alert, for routing.
  alertLabels: {}
  # Your own rule file instead: --set-file rules.file=FILE.
  file: ""
  # Send a test page and a test ticket. They resolve 15 minutes after the chart was rendered.
  test: false

# An AlertmanagerConfig with the routes, inhibitions and message formats for these alerts.
# Enable it in the release that has the rules.
alertmanager:
  enabled: false
  # Labels that match your Alertmanager's alertmanagerConfigSelector.
  labels: {}
  # The receivers of critical alerts and of warnings, in the Prometheus Operator's form.
  # A key or a Slack URL is a reference to a Secret, or a text that the chart stores in one.
  #
  # pager: {pagerdutyConfigs: [{routingKey: {name: my-secret, key: routing-key}}]}
  # tickets: {slackConfigs: [{apiURL: "https://hooks.slack.com/services/..."}]}
  pager: {}
  tickets: {}
  # By default the Operator applies an AlertmanagerConfig only to alerts of its own namespace,
  # so the rules give every alert that label. Set this to keep the namespace of a sidecar's
  # alerts. Your Alertmanager then needs an alertmanagerConfigMatcherStrategy that allows it.
  keepNamespace: false

# The dashboards as ConfigMaps, which Grafana's sidecar selects by label.
dashboard:
  enabled: false
  labels:
    grafana_dashboard: "1"
  annotations: {}

networkPolicy:
  enabled: false
  # NetworkPolicy peers that may connect. If empty, all may.
  from: []
  egress:
    # Restrict outgoing connections. DNS stays open on dnsPorts (OpenShift: 5353).
    enabled: false
    dnsPorts: [53]
    # Peers and ports of the brokers and of any token endpoint, STS or KDC.
    to: []

# Only for exporters with more than one replica.
podDisruptionBudget:
  enabled: false

serviceAccount:
  create: true
  # Default: the release name. If create is false, the existing ServiceAccount to
  # use.
  name: ""
  annotations: {}

# GOMEMLIMIT is set to 85% of the memory limit, unless env sets it.
resources:
  requests:
    cpu: 20m
    memory: 64Mi
  limits:
    memory: 256Mi

# Numeric user and group of the process; null leaves them to the platform
# (OpenShift).
user: 65532

# Environment variables, for a proxy or for ${NAME} in config. Each has a value, or
# valueFrom with secretKeyRef, configMapKeyRef or fieldRef. Unlike a mounted Secret, a
# variable changes only on restart.
#
# env:
#   - {name: HTTPS_PROXY, value: "http://proxy.example:3128"}
#   - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
env: []

# Additional configMap, secret, projected, csi and persistentVolumeClaim volumes, and their
# mounts.
#
# volumes:
#   - {name: company-ca, configMap: {name: company-ca}}
# volumeMounts:
#   - {name: company-ca, mountPath: /etc/company-ca}
volumes: []
volumeMounts: []

# An emptyDir at /tmp. It keeps the proof of transaction outcomes when the container restarts,
# and serves the few repairs that need a copy of their backup (docs/reference/recovery.md).
# With it, kubectl drain needs --delete-emptydir-data.
scratchVolume: true

# A volume claim for each exporter or shard, which keeps that proof when a pod is replaced.
# It cannot be combined with more than one replica.
persistence:
  enabled: false
  # The proof needs about 64Mi. Many providers have no volume below 1Gi.
  size: 1Gi
  # Default: the cluster's default storage class.
  storageClass: ""

# Labels of every object and pod.
commonLabels: {}
deploymentAnnotations: {}
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
# Topology spread of an exporter's replicas. The chart sets the label selector.
topologySpread:
  - topologyKey: kubernetes.io/hostname
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
priorityClassName: ""
# Additional /etc/hosts entries.
#
# hostAliases:
#   - {ip: 10.0.0.7, hostnames: [kafka-1.example]}
hostAliases: []

nameOverride: ""
fullnameOverride: ""
