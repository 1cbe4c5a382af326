# Scales the deployment billing on its backlog. docs/guides/autoscaling.md explains it.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: billing
spec:
  scaleTargetRef:
    name: billing
  # Scaling to zero needs auto.offset.reset=earliest in the consumer, or it can skip records.
  # Before KEDA 2.19, use 1: the fallback does not start an application that is at zero.
  minReplicaCount: 0
  maxReplicaCount: 12 # the number of partitions
  # While the backlog is unknown, keep the current replicas, and at least one.
  fallback:
    failureThreshold: 3
    replicas: 1
    behavior: currentReplicasIfHigher
  triggers:
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: http://prometheus.monitoring:9090
        # max merges the replicas of the exporter. With several clusters, select one.
        query: max(kafka_group_topic_backlog{group="billing",topic="orders"})
        threshold: "1000" # offsets per replica
        ignoreNullValues: "false" # otherwise an unknown backlog is 0
