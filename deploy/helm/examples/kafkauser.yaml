# A Strimzi user for the exporter. It starts without ACLs, because a wildcard can lock
# applications out; see docs/reference/acls.md. Install the exporter, run
# "lso-exporter diagnose --setup" in its pod, and add the ACLs that it prints to this file.
apiVersion: kafka.strimzi.io/v1   # before Strimzi 0.49: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata:
  name: lso-exporter
  labels:
    strimzi.io/cluster: my-cluster
spec:
  authentication:
    type: tls                     # scram-sha-512 for values-scram.yaml
  # Use these wildcards only if the check prints "This cluster denies access by default."
  # authorization:
  #   type: simple
  #   acls:
  #     - resource: {type: cluster}
  #       operations: [Describe, DescribeConfigs]
  #     - resource: {type: topic, name: "*"}
  #       operations: [Describe, DescribeConfigs, Read]
  #     - resource: {type: group, name: "*"}
  #       operations: [Describe]
  #     - resource: {type: transactionalId, name: "*"}
  #       operations: [Describe]
