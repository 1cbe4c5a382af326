# One per namespace. The component labels its pods; label those with a plain
# container yourself.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: lso-exporter-sidecars
spec:
  selector:
    matchLabels: {lso-exporter/scrape: "true"}
  podMetricsEndpoints:
    - {port: lso-exporter, honorLabels: true}
