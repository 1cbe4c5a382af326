# A read-only Strimzi user for the exporter; docs/reference/acls.md explains the ACLs. If
# the cluster has no simple authorization, remove spec.authorization, or the User
# Operator rejects this resource.
apiVersion: kafka.strimzi.io/v1   # before Strimzi 0.49: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata:
  name: lso-exporter
  labels:
    strimzi.io/cluster: my-cluster
spec:
  authentication:
    type: tls                     # scram-sha-512 for values-scram.yaml
  authorization:
    type: simple
    acls:
      - resource: {type: cluster}
        operations: [Describe, DescribeConfigs]
      - resource: {type: topic, name: "*"}
        operations: [Describe, DescribeConfigs, Read]
      - resource: {type: group, name: "*"}
        operations: [Describe]
      - resource: {type: transactionalId, name: "*"}
        operations: [Describe]
