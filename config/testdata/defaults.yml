# Configuration of lso-exporter, with all defaults.
# Flags override environment variables, which override this file.

# Value of the `cluster` label (see cluster_label) on every metric. If empty, the label is
# omitted. With `clusters` in the file, it selects that entry.
# --cluster, LSO_EXPORTER_CLUSTER; source: default
cluster: ""

# Finest level of consumer group series. `compact` has totals per topic, and group and
# offset series per partition only where something is wrong. One of partition, topic,
# group, compact.
# --granularity, LSO_EXPORTER_GRANULARITY; source: default
granularity: "partition"

# Name of the label that holds `cluster`, in metrics, rules and dashboards. Change it if
# Thanos, Mimir or a managed Prometheus sets a `cluster` label of its own.
# --cluster-label, LSO_EXPORTER_CLUSTER_LABEL; source: default
cluster_label: "cluster"

# Number of samples above which a scrape omits detail, to stay within the `sample_limit`
# of Prometheus. Alerts and totals are always served. 0 means no limit.
# --sample-limit, LSO_EXPORTER_SAMPLE_LIMIT; source: default
sample_limit: "0"

# Your applications, such as `[{name: billing, groups: "billing-.*"}]`. An entry has a
# name, and groups, transactional_ids or both. It may have team, take_turns,
# commit_interval, transaction_duration, page_after, max_lag and max_lag_offsets. The
# first matching entry applies. A field that it omits falls back to the other settings.
# --applications, LSO_EXPORTER_APPLICATIONS; source: default
applications: []

# The cluster to monitor.
kafka:
  # Bootstrap servers, as host:port. Required. Aliases: `--bootstrap-server` and
  # `kafka.bootstrap_servers`.
  # --kafka.brokers, LSO_EXPORTER_KAFKA_BROKERS; source: default
  # brokers: ["kafka-1:9092"]

  # Java or librdkafka client properties file, as Kafka's tools and kcat read it. It
  # supplies bootstrap servers, TLS and SASL; every other source overrides it.
  # --command-config, LSO_EXPORTER_KAFKA_COMMAND_CONFIG; source: default
  command_config: ""

  # JAAS file whose KafkaClient section applies if kafka.command_config has no
  # `sasl.jaas.config`. Default: `-Djava.security.auth.login.config` in `KAFKA_OPTS`.
  # --kafka.jaas-file, LSO_EXPORTER_KAFKA_JAAS_FILE; source: default
  jaas_file: ""

  # Client ID, as it appears in the brokers' logs and quotas.
  # --kafka.client-id, LSO_EXPORTER_KAFKA_CLIENT_ID; source: default
  client_id: "lso-exporter"

  # What authorizes requests. With external (IAM, RBAC, OPA, Ranger), ACLs cannot prove
  # that all transactional IDs are visible, so no transaction is reported as ownerless.
  # Default: external for AWS and Azure identities, Confluent Cloud and Event Hubs. One of
  # acls, external.
  # --kafka.authorization, LSO_EXPORTER_KAFKA_AUTHORIZATION; source: default
  authorization: ""

  # Addresses to dial instead of advertised ones, as ADVERTISED=LOCAL, such as
  # `kafka-0.kafka:9093=127.0.0.1:19093`. TLS still verifies the advertised name.
  # --kafka.address-map, LSO_EXPORTER_KAFKA_ADDRESS_MAP; source: default
  address_map: []

  # SOCKS5 proxy for connections to brokers, as host:port, such as that of `ssh -D`. The
  # proxy resolves the brokers' names.
  # --kafka.socks5-proxy, LSO_EXPORTER_KAFKA_SOCKS5_PROXY; source: default
  socks5_proxy: ""

  # User name for the SOCKS5 proxy, or `file:/path`.
  # --kafka.socks5-username, LSO_EXPORTER_KAFKA_SOCKS5_USERNAME; source: default
  socks5_username: ""

  # Password for the SOCKS5 proxy, preferably as `file:/path` or `${NAME}`.
  # --kafka.socks5-password, LSO_EXPORTER_KAFKA_SOCKS5_PASSWORD; source: default
  socks5_password: ""

  # Time limit for one response, at most sweep.timeout. With `0s` it starts at a tenth of
  # sweep.interval (250 ms to 2 s, at most a quarter of sweep.timeout) and grows with
  # broker latency, up to 30 s.
  # --kafka.request-timeout, LSO_EXPORTER_KAFKA_REQUEST_TIMEOUT; source: default
  request_timeout: 0s

  # Time limit for opening one connection, including TLS and authentication. With `0s` it
  # starts at 10 s and grows with broker latency, up to 1 min.
  # --kafka.connect-timeout, LSO_EXPORTER_KAFKA_CONNECT_TIMEOUT; source: default
  connect_timeout: 0s

  # TLS for broker connections. Rotated files apply to the next connection.
  tls:
    # Connect to brokers with TLS.
    # --kafka.tls.enabled, LSO_EXPORTER_KAFKA_TLS_ENABLED; source: default
    enabled: false

    # CA certificates that verify brokers: a PEM, DER, PKCS#12 or JKS file, or a
    # directory. Default: the system trust store.
    # --kafka.tls.ca-file, LSO_EXPORTER_KAFKA_TLS_CA_FILE; source: default
    ca_file: ""

    # Password of a truststore in kafka.tls.ca_file.
    # --kafka.tls.ca-password, LSO_EXPORTER_KAFKA_TLS_CA_PASSWORD; source: default
    ca_password: ""

    # PEM file with the client certificate and any intermediate CAs. Requires
    # kafka.tls.key_file.
    # --kafka.tls.cert-file, LSO_EXPORTER_KAFKA_TLS_CERT_FILE; source: default
    cert_file: ""

    # PEM file with the private key of the client certificate.
    # --kafka.tls.key-file, LSO_EXPORTER_KAFKA_TLS_KEY_FILE; source: default
    key_file: ""

    # Password of an encrypted private key. Default: kafka.tls.keystore_password.
    # --kafka.tls.key-password, LSO_EXPORTER_KAFKA_TLS_KEY_PASSWORD; source: default
    key_password: ""

    # PKCS#12, JKS or PEM file with both the client certificate and its key.
    # --kafka.tls.keystore-file, LSO_EXPORTER_KAFKA_TLS_KEYSTORE_FILE; source: default
    keystore_file: ""

    # Password of kafka.tls.keystore_file.
    # --kafka.tls.keystore-password, LSO_EXPORTER_KAFKA_TLS_KEYSTORE_PASSWORD; source:
    # default
    keystore_password: ""

    # PEM text to use instead of kafka.tls.ca_file.
    # --kafka.tls.ca-pem, LSO_EXPORTER_KAFKA_TLS_CA_PEM; source: default
    ca_pem: ""

    # PEM text to use instead of kafka.tls.cert_file.
    # --kafka.tls.cert-pem, LSO_EXPORTER_KAFKA_TLS_CERT_PEM; source: default
    cert_pem: ""

    # PEM text to use instead of kafka.tls.key_file.
    # --kafka.tls.key-pem, LSO_EXPORTER_KAFKA_TLS_KEY_PEM; source: default
    key_pem: ""

    # Name expected in broker certificates. It is sent as SNI only to IP addresses and
    # localhost. Default: each broker's host.
    # --kafka.tls.server-name, LSO_EXPORTER_KAFKA_TLS_SERVER_NAME; source: default
    server_name: ""

    # Verify the certificate chain but not the name. Any holder of a certificate from a
    # trusted CA can then pose as a broker.
    # --kafka.tls.skip-hostname-verification,
    # LSO_EXPORTER_KAFKA_TLS_SKIP_HOSTNAME_VERIFICATION; source: default
    skip_hostname_verification: false

    # Accept only TLS 1.3, not TLS 1.2.
    # --kafka.tls.require-tls13, LSO_EXPORTER_KAFKA_TLS_REQUIRE_TLS13; source: default
    require_tls13: false

    # Allowed cipher suites, by IANA name. Unsupported names are skipped. Default: TLS
    # 1.3, and TLS 1.2 with ECDHE.
    # --kafka.tls.cipher-suites, LSO_EXPORTER_KAFKA_TLS_CIPHER_SUITES; source: default
    cipher_suites: []

    # INSECURE: accept any certificate. An attacker on the network can then read and
    # change all traffic, including credentials.
    # --kafka.tls.insecure-skip-verify, LSO_EXPORTER_KAFKA_TLS_INSECURE_SKIP_VERIFY;
    # source: default
    insecure_skip_verify: false

  # SASL authentication. Rotated files apply to the next authentication.
  sasl:
    # SASL mechanism. One of none, PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER,
    # AWS_MSK_IAM, GSSAPI.
    # --kafka.sasl.mechanism, LSO_EXPORTER_KAFKA_SASL_MECHANISM; source: default
    mechanism: "none"

    # User name for PLAIN and SCRAM, or `file:/path`.
    # --kafka.sasl.username, LSO_EXPORTER_KAFKA_SASL_USERNAME; source: default
    username: ""

    # Password for PLAIN and SCRAM, preferably as `file:/path` or `${NAME}`.
    # --kafka.sasl.password, LSO_EXPORTER_KAFKA_SASL_PASSWORD; source: default
    password: ""

    # Tokens for the OAUTHBEARER mechanism.
    oauth:
      # Source of tokens. Default: file if token_file is set, else client_credentials. One
      # of client_credentials, file, azure, google.
      # --kafka.sasl.oauth.source, LSO_EXPORTER_KAFKA_SASL_OAUTH_SOURCE; source: default
      source: ""

      # URL of the token endpoint. Default for azure: from `AZURE_AUTHORITY_HOST` and
      # `AZURE_TENANT_ID`.
      # --kafka.sasl.oauth.token-url, LSO_EXPORTER_KAFKA_SASL_OAUTH_TOKEN_URL; source:
      # default
      token_url: ""

      # OAuth client ID, or `file:/path`. Default for azure: `AZURE_CLIENT_ID`.
      # --kafka.sasl.oauth.client-id, LSO_EXPORTER_KAFKA_SASL_OAUTH_CLIENT_ID; source:
      # default
      client_id: ""

      # OAuth client secret, preferably as `file:/path` or `${NAME}`.
      # --kafka.sasl.oauth.client-secret, LSO_EXPORTER_KAFKA_SASL_OAUTH_CLIENT_SECRET;
      # source: default
      client_secret: ""

      # How the secret is sent: in a percent-encoded header (the default), in a raw header
      # as Java sends it, or in the body. One of basic, basic_raw, body.
      # --kafka.sasl.oauth.client-auth, LSO_EXPORTER_KAFKA_SASL_OAUTH_CLIENT_AUTH; source:
      # default
      client_auth: ""

      # File with a JWT that replaces the client secret. Default for azure:
      # `AZURE_FEDERATED_TOKEN_FILE`.
      # --kafka.sasl.oauth.assertion-file, LSO_EXPORTER_KAFKA_SASL_OAUTH_ASSERTION_FILE;
      # source: default
      assertion_file: ""

      # Scopes to request. Default for azure: `https://HOST/.default`, with the first
      # bootstrap host.
      # --kafka.sasl.oauth.scopes, LSO_EXPORTER_KAFKA_SASL_OAUTH_SCOPES; source: default
      scopes: []

      # Additional NAME=VALUE parameters of the token request, such as `audience`.
      # --kafka.sasl.oauth.parameters, LSO_EXPORTER_KAFKA_SASL_OAUTH_PARAMETERS; source:
      # default
      parameters: []

      # SASL extensions sent to brokers, as NAME=VALUE.
      # --kafka.sasl.oauth.extensions, LSO_EXPORTER_KAFKA_SASL_OAUTH_EXTENSIONS; source:
      # default
      extensions: []

      # CA certificates that verify the token endpoint, in any form of kafka.tls.ca_file.
      # Default: the system trust store.
      # --kafka.sasl.oauth.ca-file, LSO_EXPORTER_KAFKA_SASL_OAUTH_CA_FILE; source: default
      ca_file: ""

      # Password of a truststore in kafka.sasl.oauth.ca_file.
      # --kafka.sasl.oauth.ca-password, LSO_EXPORTER_KAFKA_SASL_OAUTH_CA_PASSWORD; source:
      # default
      ca_password: ""

      # File with a token that another process renews. It is read for each authentication.
      # --kafka.sasl.oauth.token-file, LSO_EXPORTER_KAFKA_SASL_OAUTH_TOKEN_FILE; source:
      # default
      token_file: ""

      # Metadata server for google. Default: the host in `GCE_METADATA_HOST`, else
      # `http://metadata.google.internal`.
      # --kafka.sasl.oauth.metadata-url, LSO_EXPORTER_KAFKA_SASL_OAUTH_METADATA_URL;
      # source: default
      metadata_url: ""

      # Principal for google. Default: `GOOGLE_MANAGED_KAFKA_AUTH_PRINCIPAL`, else the
      # service account's email address.
      # --kafka.sasl.oauth.principal, LSO_EXPORTER_KAFKA_SASL_OAUTH_PRINCIPAL; source:
      # default
      principal: ""

    # Credentials for the AWS_MSK_IAM mechanism.
    aws:
      # Source of AWS credentials; no other is tried. IRSA is web_identity, and an ECS
      # task role is pod_identity. One of static, profile, web_identity, pod_identity,
      # instance_role.
      # --kafka.sasl.aws.credentials, LSO_EXPORTER_KAFKA_SASL_AWS_CREDENTIALS; source:
      # default
      credentials: ""

      # Region of the cluster. Default: from the bootstrap host, else `AWS_REGION` or
      # `AWS_DEFAULT_REGION`.
      # --kafka.sasl.aws.region, LSO_EXPORTER_KAFKA_SASL_AWS_REGION; source: default
      region: ""

      # Access key ID for static. Without it and the secret key, `AWS_ACCESS_KEY_ID`,
      # `AWS_SECRET_ACCESS_KEY` and `AWS_SESSION_TOKEN` apply.
      # --kafka.sasl.aws.access-key-id, LSO_EXPORTER_KAFKA_SASL_AWS_ACCESS_KEY_ID; source:
      # default
      access_key_id: ""

      # Secret access key for static.
      # --kafka.sasl.aws.secret-access-key, LSO_EXPORTER_KAFKA_SASL_AWS_SECRET_ACCESS_KEY;
      # source: default
      secret_access_key: ""

      # Session token for static, if the keys are temporary.
      # --kafka.sasl.aws.session-token, LSO_EXPORTER_KAFKA_SASL_AWS_SESSION_TOKEN; source:
      # default
      session_token: ""

      # Name of the profile. Default: `AWS_PROFILE`, else default.
      # --kafka.sasl.aws.profile, LSO_EXPORTER_KAFKA_SASL_AWS_PROFILE; source: default
      profile: ""

      # Credentials file for profile. Default: `AWS_SHARED_CREDENTIALS_FILE`, else
      # ~/.aws/credentials.
      # --kafka.sasl.aws.credentials-file, LSO_EXPORTER_KAFKA_SASL_AWS_CREDENTIALS_FILE;
      # source: default
      credentials_file: ""

      # Config file for profile. Default: `AWS_CONFIG_FILE`, else ~/.aws/config.
      # --kafka.sasl.aws.config-file, LSO_EXPORTER_KAFKA_SASL_AWS_CONFIG_FILE; source:
      # default
      config_file: ""

      # Role for web_identity. Default: `AWS_ROLE_ARN`.
      # --kafka.sasl.aws.web-identity-role-arn,
      # LSO_EXPORTER_KAFKA_SASL_AWS_WEB_IDENTITY_ROLE_ARN; source: default
      web_identity_role_arn: ""

      # Identity token. Default: `AWS_WEB_IDENTITY_TOKEN_FILE` for web_identity,
      # `AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE` for pod_identity.
      # --kafka.sasl.aws.token-file, LSO_EXPORTER_KAFKA_SASL_AWS_TOKEN_FILE; source:
      # default
      token_file: ""

      # Credentials endpoint. Default for pod_identity:
      # `AWS_CONTAINER_CREDENTIALS_FULL_URI` or `_RELATIVE_URI`. Default for
      # instance_role: `AWS_EC2_METADATA_SERVICE_ENDPOINT`, else `http://169.254.169.254`.
      # --kafka.sasl.aws.credentials-url, LSO_EXPORTER_KAFKA_SASL_AWS_CREDENTIALS_URL;
      # source: default
      credentials_url: ""

      # Role to assume with the credentials of any source.
      # --kafka.sasl.aws.role-arn, LSO_EXPORTER_KAFKA_SASL_AWS_ROLE_ARN; source: default
      role_arn: ""

      # External ID for role_arn.
      # --kafka.sasl.aws.external-id, LSO_EXPORTER_KAFKA_SASL_AWS_EXTERNAL_ID; source:
      # default
      external_id: ""

      # Role session name. Default: `AWS_ROLE_SESSION_NAME`, else lso-exporter.
      # --kafka.sasl.aws.session-name, LSO_EXPORTER_KAFKA_SASL_AWS_SESSION_NAME; source:
      # default
      session_name: ""

      # STS endpoint. Default: `AWS_ENDPOINT_URL_STS` or `AWS_ENDPOINT_URL`, else that of
      # the region.
      # --kafka.sasl.aws.sts-url, LSO_EXPORTER_KAFKA_SASL_AWS_STS_URL; source: default
      sts_url: ""

      # Region of STS. Default: that of the cluster.
      # --kafka.sasl.aws.sts-region, LSO_EXPORTER_KAFKA_SASL_AWS_STS_REGION; source:
      # default
      sts_region: ""

    # Credentials for the GSSAPI mechanism.
    kerberos:
      # Client principal, such as `lso-exporter@EXAMPLE.COM`.
      # --kafka.sasl.kerberos.principal, LSO_EXPORTER_KAFKA_SASL_KERBEROS_PRINCIPAL;
      # source: default
      principal: ""

      # Keytab with the keys of the principal.
      # --kafka.sasl.kerberos.keytab-file, LSO_EXPORTER_KAFKA_SASL_KERBEROS_KEYTAB_FILE;
      # source: default
      keytab_file: ""

      # Kerberos configuration that names the KDCs. Default: `KRB5_CONFIG`, else
      # /etc/krb5.conf.
      # --kafka.sasl.kerberos.config-file, LSO_EXPORTER_KAFKA_SASL_KERBEROS_CONFIG_FILE;
      # source: default
      config_file: ""

      # First component of the brokers' principals. Default: kafka.
      # --kafka.sasl.kerberos.service-name, LSO_EXPORTER_KAFKA_SASL_KERBEROS_SERVICE_NAME;
      # source: default
      service_name: ""

# How often the cluster is read.
sweep:
  # Time between the starts of sweeps. A start is skipped while the previous sweep runs.
  # Cluster metrics expire after three effective intervals without a sweep.
  # --sweep.interval, LSO_EXPORTER_SWEEP_INTERVAL; source: default
  interval: 10s

  # Time limit for one sweep, at most sweep.interval. Data not read by then has no
  # samples. With `0s` it starts at three quarters of sweep.interval and grows with broker
  # latency, up to 5 min.
  # --sweep.timeout, LSO_EXPORTER_SWEEP_TIMEOUT; source: default
  timeout: 0s

# The parts of a sweep. Each can be disabled.
collectors:
  # Read the log start offset, last stable offset, high watermark and log end offset of
  # each partition. Lags need them.
  # --collector.offsets, LSO_EXPORTER_COLLECTORS_OFFSETS; source: default
  offsets: true

  # Read consumer groups, their members and committed offsets.
  # --collector.groups, LSO_EXPORTER_COLLECTORS_GROUPS; source: default
  groups: true

  # Look up the transactions that block stalled partitions, and count transactional IDs.
  # --collector.transactions, LSO_EXPORTER_COLLECTORS_TRANSACTIONS; source: default
  transactions: true

  # Export leader, replicas and in-sync replicas of each partition.
  # --collector.replicas, LSO_EXPORTER_COLLECTORS_REPLICAS; source: default
  replicas: true

  # Read `__transaction_state` for transaction outcomes, durations and producer
  # initializations. Unless you set it, it covers only the applications that write to the
  # selected topics, it is off with `groups.include`, and a missing Read ACL on that topic
  # raises no ticket. It is always off in a scope. Costs one Fetch request per broker per
  # sweep, and more with a backlog.
  # --collector.txnlog, LSO_EXPORTER_COLLECTORS_TXNLOG; source: default
  # txnlog: true

  # Read the log end offset and lag of every replica. Needs collectors.offsets. Costs two
  # requests per broker per sweep and two series per replica.
  # --collector.replica-offsets, LSO_EXPORTER_COLLECTORS_REPLICA_OFFSETS; source: default
  replica_offsets: false

  # Read the size of each log directory and of the topics in it. Needs the Describe ACL on
  # the cluster. Costs one request per broker per sweep.
  # --collector.log-dirs, LSO_EXPORTER_COLLECTORS_LOG_DIRS; source: default
  log_dirs: false

  # Check the cluster for settings that weaken exactly-once processing.
  # --collector.audit, LSO_EXPORTER_COLLECTORS_AUDIT; source: default
  audit: true

# Lookup of blocking transactions, and transactional ID counts.
transactions:
  # How long the last stable offset must be stalled before the exporter looks up the
  # transaction. The first sweep looks up all open transactions.
  # --transactions.look-up-after, LSO_EXPORTER_TRANSACTIONS_LOOK_UP_AFTER; source: default
  look_up_after: 10s

  # Minimum time between two counts of transactional IDs.
  # --transactions.census-interval, LSO_EXPORTER_TRANSACTIONS_CENSUS_INTERVAL; source:
  # default
  census_interval: 1m

  # Patterns that derive the `application` label from a transactional ID. The first match
  # applies. An entry is a regular expression with one capture group, or one of `streams`,
  # `flink`, `connect`, `spring`, `seatunnel`, `ulid`, `nanoid`, `kubernetes` (pod names)
  # and `plain` (IDs without digits). Unmatched IDs become `other`. So do undeclared names
  # beyond the limit of 200, in ID counts and transaction log metrics.
  # --transactions.applications, LSO_EXPORTER_TRANSACTIONS_APPLICATIONS; source: default
  applications: ["seatunnel", "ulid", "streams", "nanoid", "flink", "kubernetes", "connect", "spring", "plain"]

  # Transaction durations that replace the learned ones. Each entry is a regular
  # expression for the `application` label and a duration, such as `sessions 10m`. The
  # first matching entry applies. A transaction may take 1.5 times that duration.
  # --transactions.durations, LSO_EXPORTER_TRANSACTIONS_DURATIONS; source: default
  durations: []

  # Determine whether a hanging transaction was committed or aborted, and keep the proof.
  # This needs the Read ACL on its topic and on `__transaction_state`. No log is read
  # without a hang, an outage or a transaction that spans a leader election.
  # --transactions.outcomes, LSO_EXPORTER_TRANSACTIONS_OUTCOMES; source: default
  outcomes: true

  # Directory that receives the proof of each outcome, so that it outlasts the process. If
  # it is empty, the variable STATE_DIRECTORY supplies it, which the systemd unit and the
  # standalone chart set. Without either, the proof is only in memory.
  # --transactions.proof-directory, LSO_EXPORTER_TRANSACTIONS_PROOF_DIRECTORY; source:
  # default
  proof_directory: ""

# Checks of the cluster's configuration.
audit:
  # Time between configuration audits. Each costs up to 9 requests, plus 3 per broker.
  # --audit.interval, LSO_EXPORTER_AUDIT_INTERVAL; source: default
  interval: 10m

# Thresholds of alerts. Exporters apply those on Kafka, and the rules those on exporters.
alerts:
  # How long a transaction may hold the last stable offset. Learned cadence extends it,
  # unless it is below the default.
  # --alerts.stalled, LSO_EXPORTER_ALERTS_STALLED; source: default
  stalled: 10m

  # How long a transaction may have the verdict overdue.
  # --alerts.overdue, LSO_EXPORTER_ALERTS_OVERDUE; source: default
  overdue: 1m

  # How long a transaction may have the verdict completing.
  # --alerts.completing, LSO_EXPORTER_ALERTS_COMPLETING; source: default
  completing: 1m

  # How long a transaction may stay in PrepareCommit or PrepareAbort. Use several times
  # transactions.census_interval.
  # --alerts.coordinator-completing, LSO_EXPORTER_ALERTS_COORDINATOR_COMPLETING; source:
  # default
  coordinator_completing: 5m

  # How long a transactional offset commit may be pending. Learned cadence extends it,
  # unless it is below the default.
  # --alerts.pending-commit, LSO_EXPORTER_ALERTS_PENDING_COMMIT; source: default
  pending_commit: 5m

  # Raise no alert on a consumer that stops, lags or loses records, because another tool
  # watches consumers. Lag metrics remain, and so do the alerts on transactions, on Kafka
  # and on the exporter.
  # --alerts.only-transactions, LSO_EXPORTER_ALERTS_ONLY_TRANSACTIONS; source: default
  only_transactions: false

  # How long a transaction may block a group. Learned cadence extends it, unless it is
  # below the default.
  # --alerts.group-blocked, LSO_EXPORTER_ALERTS_GROUP_BLOCKED; source: default
  group_blocked: 5m

  # How long a group may be in the state stopped.
  # --alerts.group-stopped, LSO_EXPORTER_ALERTS_GROUP_STOPPED; source: default
  group_stopped: 5m

  # Lag objectives per topic. Each entry has a regular expression for group names, the
  # maximum LSO lag in offsets and the maximum age of an unread record, separated by
  # spaces. `-` means no limit. The first matching entry applies. A group that matches no
  # entry has the default one, unless the list is empty. `.* - -` turns that off. Cadence
  # extends only the default entry. Any other entry with a limit is measured by
  # kafka_group_objective_seconds_total.
  # --alerts.group-lag, LSO_EXPORTER_ALERTS_GROUP_LAG; source: default
  group_lag: [".* 100000 10m"]

  # How long a group may exceed its lag objective.
  # --alerts.group-lag-for, LSO_EXPORTER_ALERTS_GROUP_LAG_FOR; source: default
  group_lag_for: 5m

  # How long a committed offset may be above the high watermark or below the log start
  # offset.
  # --alerts.commits, LSO_EXPORTER_ALERTS_COMMITS; source: default
  commits: 5m

  # How long records may wait for an undeclared group without members before it counts as
  # abandoned. Group states use this too.
  # --alerts.group-seen, LSO_EXPORTER_ALERTS_GROUP_SEEN; source: default
  group_seen: 24h

  # Groups whose death notifies nobody: they are not expected to run once their members
  # have left. The default patterns do not silence a declared group. Group states use this
  # too.
  # --alerts.ephemeral-groups, LSO_EXPORTER_ALERTS_EPHEMERAL_GROUPS; source: default
  ephemeral_groups: "(console|perf)-consumer-.*|.*[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}.*"

  # How long an application may keep aborting without a commit, or its producers keep
  # fencing each other. Below 5m, a single restart can raise these alerts.
  # --alerts.producers-failing, LSO_EXPORTER_ALERTS_PRODUCERS_FAILING; source: default
  producers_failing: 5m

  # How long an exporter may be down, read nothing, fail authentication or lack an ACL.
  # --alerts.exporter-down, LSO_EXPORTER_ALERTS_EXPORTER_DOWN; source: default
  exporter_down: 5m

  # Age at which an exporter's data is stale. It must be at least three times
  # sweep.interval. `0s` means three times sweep.interval plus 2m.
  # --alerts.exporter-stale, LSO_EXPORTER_ALERTS_EXPORTER_STALE; source: default
  exporter_stale: 0s

  # How long every sweep may have collection errors.
  # --alerts.exporter-incomplete, LSO_EXPORTER_ALERTS_EXPORTER_INCOMPLETE; source: default
  exporter_incomplete: 15m

  # How long an exporter may keep its previous configuration after a failed reload.
  # --alerts.exporter-reload, LSO_EXPORTER_ALERTS_EXPORTER_RELOAD; source: default
  exporter_reload: 10m

  # How long an alert keeps firing after its condition was last seen. This covers gaps and
  # exporter restarts. Use `0s` for Prometheus before 2.42.
  # --alerts.keep-firing, LSO_EXPORTER_ALERTS_KEEP_FIRING; source: default
  keep_firing: 5m

  # Base URL of the runbooks that alerts and the chart's dashboards link to. An exporter
  # serves them under /runbooks/.
  # --alerts.runbooks, LSO_EXPORTER_ALERTS_RUNBOOKS; source: default
  runbooks: "https://github.com/lso-exporter/lso-exporter/blob/main/docs/runbooks/"

  # Base URL of the Grafana that has the dashboards. If it is set, the rules give each
  # alert a link to its dashboard.
  # --alerts.grafana-url, LSO_EXPORTER_ALERTS_GRAFANA_URL; source: default
  grafana_url: ""

# The topics to monitor. Expressions match whole names and apply before requests are sent.
topics:
  # Topics to monitor. Internal topics are matched like any other.
  # --topics.include, LSO_EXPORTER_TOPICS_INCLUDE; source: default
  include: ".*"

  # Topics to skip, even if included.
  # --topics.exclude, LSO_EXPORTER_TOPICS_EXCLUDE; source: default
  exclude: ""

  # Topics on which you withhold the Read ACL on purpose. A denied Read on them raises no
  # ticket. They are still monitored, and `diagnose --setup` says which pages they lose.
  # --topics.without-read, LSO_EXPORTER_TOPICS_WITHOUT_READ; source: default
  without_read: ""

# The consumer groups to monitor. Expressions match whole names and apply before requests
# are sent.
groups:
  # Consumer groups to monitor.
  # --groups.include, LSO_EXPORTER_GROUPS_INCLUDE; source: default
  include: ".*"

  # Consumer groups to skip, even if included.
  # --groups.exclude, LSO_EXPORTER_GROUPS_EXCLUDE; source: default
  exclude: ""

  # How long a group may have records to read without committing before it is stopped.
  # Learned cadence extends it, unless it is below the default.
  # --groups.still-after, LSO_EXPORTER_GROUPS_STILL_AFTER; source: default
  still_after: 1m

  # Commit intervals that replace the learned ones. Each entry is a regular expression for
  # group names and a duration, such as `flink-.* 10m`. The first matching entry applies.
  # The group is stopped after 1.5 times that duration.
  # --groups.commit-intervals, LSO_EXPORTER_GROUPS_COMMIT_INTERVALS; source: default
  commit_intervals: []

  # Groups known to use read_uncommitted. They are measured against the high watermark and
  # are never blocked. Others are detected when they commit above the last stable offset.
  # --groups.read-uncommitted, LSO_EXPORTER_GROUPS_READ_UNCOMMITTED; source: default
  read_uncommitted: ""

  # Groups that commit the offset of their last processed record instead of the next one.
  # That record does not count as unread, but any further one does.
  # --groups.commits-last-record, LSO_EXPORTER_GROUPS_COMMITS_LAST_RECORD; source: default
  commits_last_record: ""

  # Groups without members that read only some partitions of their topics on purpose.
  # Partitions on which they have never committed are ignored.
  # --groups.reads-partially, LSO_EXPORTER_GROUPS_READS_PARTIALLY; source: default
  reads_partially: ""

  # Fetch records to check whether a waiting group has anything to read. Needs the Read
  # ACL on the topics. Without it, a stopped group pages only if its lag grows, and
  # otherwise gets at most a ticket.
  # --groups.readable-lag, LSO_EXPORTER_GROUPS_READABLE_LAG; source: default
  readable_lag: true

  # Look up the timestamps of records written before the exporter started. Without it,
  # time lag is absent until a group has read past those records.
  # --groups.time-index, LSO_EXPORTER_GROUPS_TIME_INDEX; source: default
  time_index: true

  # Look for offset commits in open transactions.
  # --groups.pending-commits, LSO_EXPORTER_GROUPS_PENDING_COMMITS; source: default
  pending_commits: true

  # Export the lag of each consumer instance, by client ID and host. That is three series
  # for each instance and topic, and each deployment creates new ones.
  # --groups.member-lag, LSO_EXPORTER_GROUPS_MEMBER_LAG; source: default
  member_lag: false

# Metrics under the names of other exporters.
compatibility:
  # Also export kafka_exporter's metrics, so that its dashboards and rules keep working.
  # They cover every partition, also with `compact`.
  # --compatibility.kafka-exporter, LSO_EXPORTER_COMPATIBILITY_KAFKA_EXPORTER; source:
  # default
  kafka_exporter: false

# The part of the filtered topics and groups that this exporter reports, when several
# exporters share a cluster.
scope:
  # Partitions to report. auto reports those of a pod's own group members and of the named
  # groups, topics and transactional IDs; it is the default with --sidecar in a pod.
  # assigned reports those of the members that match scope.host and scope.client_id.
  # transactional-id reports those that scope.transactional_ids write to. One of all,
  # auto, assigned, transactional-id.
  # --scope.kind, LSO_EXPORTER_SCOPE_KIND; source: default
  kind: "all"

  # IP address of the group members as brokers see it. In a pod, the variable POD_IP
  # supplies it.
  # --scope.host, LSO_EXPORTER_SCOPE_HOST; source: default
  host: ""

  # Client IDs of the group members. With scope.kind assigned and scope.host, both must
  # match.
  # --scope.client-id, LSO_EXPORTER_SCOPE_CLIENT_ID; source: default
  client_id: ""

  # Pod name that scope.kind auto looks for in client IDs and instance IDs. In a pod, the
  # variable POD_NAME supplies it.
  # --scope.pod, LSO_EXPORTER_SCOPE_POD; source: default
  pod: ""

  # Transactional IDs of the producers. The expression matches whole IDs.
  # --scope.transactional-ids, LSO_EXPORTER_SCOPE_TRANSACTIONAL_IDS; source: default
  transactional_ids: ""

# Sharding, for a cluster that is too large for one exporter.
shard:
  # Number of exporters that share the cluster by hash of topic and group name, from 1 to
  # 1024. A change requires a restart.
  # --shard.count, LSO_EXPORTER_SHARD_COUNT; source: default
  count: "1"

  # Index of this exporter, starting at 0, or a StatefulSet pod name that ends in it.
  # Shard 0 also exports the cluster-wide series. A change requires a restart.
  # --shard.index, LSO_EXPORTER_SHARD_INDEX; source: default
  index: "0"

# The HTTP server.
web:
  # Addresses to listen on, as host:port. An empty host means all interfaces. A change
  # requires a restart.
  # --web.listen-address, LSO_EXPORTER_WEB_LISTEN_ADDRESS; source: default
  listen_address: [":10308"]

  # Additional host:port that serves only `/healthz` and `/readyz`, without TLS or
  # authentication, for kubelet probes. A change requires a restart.
  # --web.health-listen-address, LSO_EXPORTER_WEB_HEALTH_LISTEN_ADDRESS; source: default
  health_listen_address: ""

  # Prometheus exporter toolkit file that enables TLS and basic authentication. A change
  # requires a restart.
  # --web.config.file, LSO_EXPORTER_WEB_CONFIG_FILE; source: default
  config_file: ""

  # Path under which metrics are served.
  # --web.telemetry-path, LSO_EXPORTER_WEB_TELEMETRY_PATH; source: default
  telemetry_path: "/metrics"

  # Serve Go's CPU and memory profiles under `/debug/pprof/`, with the same authentication
  # as metrics. Profiling costs CPU, so enable it only while you need it.
  # --web.pprof, LSO_EXPORTER_WEB_PPROF; source: default
  pprof: false

# Configuration reloads.
reload:
  # How often to check the configuration and referenced files for changes. A change
  # applies after two checks. With `0s`, reload only on SIGHUP.
  # --reload.interval, LSO_EXPORTER_RELOAD_INTERVAL; source: default
  interval: 5s

# Logging to standard error.
log:
  # Minimum log level. One of trace, debug, info, warn, error.
  # --log.level, LSO_EXPORTER_LOG_LEVEL; source: default
  level: "info"

  # Log format. One of text, json.
  # --log.format, LSO_EXPORTER_LOG_FORMAT; source: default
  format: "text"
