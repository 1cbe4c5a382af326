# Set these in your own chart, under the key lso-exporter-sidecar. See README.md.
# values.schema.json rejects unknown values.

# If false, the templates render nothing.
enabled: true

# auto, always or never. A native sidecar is an init container that keeps running, and
# does not keep a Job from completing. auto uses one from Kubernetes 1.29.
native: auto

image:
  # deploy/publish sets this to the registry that it pushes to (docs/reference/image.md).
  repository: ghcr.io/lso-exporter/lso-exporter
  # Default: the chart's appVersion, which only a published release has. For your own build,
  # set the tag that deploy/image/build prints. A digest (sha256:...) takes precedence.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent

# Bootstrap servers, as host:port. Overrides config.kafka.brokers.
bootstrapServer: ""

# A Secret with a Java or librdkafka client properties file and the keystores it names.
# Relative paths in the file resolve in mountPath.
commandConfig:
  existingSecret: ""
  key: client.properties
  mountPath: /etc/lso-exporter/client

# The exporter's configuration file (docs/reference/configuration.md). The chart sets the listen
# addresses and web.config_file.
config:
  kafka:
    # Required, unless bootstrapServer or commandConfig supplies them.
    brokers: []
  # Name the application in groups.include, topics.include or scope.transactional_ids
  # (docs/sidecars/install.md).
  scope:
    # ${DEFAULT} leaves a setting to the sidecar. The kind is then auto, or assigned if
    # you set host or client_id. The host is the pod's address, for the kinds that use one.
    kind: ${DEFAULT}
    host: ${DEFAULT}

# Secrets to mount at /etc/lso-exporter/secrets/NAME. Each is an existing Secret, or
# one that the chart creates from data.
secrets: {}

# The HTTP port.
port: 10308

# How the Prometheus operator finds the sidecars.
podMonitor:
  enabled: false
  # Labels that match your Prometheus' monitor selector.
  labels: {}
  # Default: Prometheus' global settings.
  interval: ""
  scrapeTimeout: ""
  relabelings: []
  metricRelabelings: []

# GOMEMLIMIT is set to 85% of the memory limit, unless env sets it.
resources:
  requests:
    cpu: 10m
    memory: 32Mi
  limits:
    memory: 128Mi

# Numeric user and group of the exporter's process; null leaves them to the pod.
user: 65532

# Environment variables, for a proxy or for ${NAME} in config. Each has a value, or
# valueFrom with secretKeyRef, configMapKeyRef or fieldRef. Unlike a mounted Secret, a
# variable changes only on restart.
env: []

# Mounts of your pod's volumes, such as a CA bundle.
#
# volumeMounts:
#   - {name: company-ca, mountPath: /etc/company-ca, readOnly: true}
volumeMounts: []

# An emptyDir at /tmp, for the few repairs that need a copy of their backup (see
# docs/reference/recovery.md). With it, kubectl drain needs --delete-emptydir-data.
scratchVolume: false
