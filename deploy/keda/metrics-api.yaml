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
    - type: metrics-api
      metricType: AverageValue
      metadata:
        url: http://lso-exporter.monitoring:10308/api/v1/groups?group=billing&topic=orders
        # An unknown backlog is absent, which is an error for the scaler.
        valueLocation: items.0.backlog
        targetValue: "1000" # offsets per replica
