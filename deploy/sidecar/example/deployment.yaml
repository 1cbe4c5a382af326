apiVersion: apps/v1
kind: Deployment
metadata:
  name: consumer
  labels:
    lso-exporter/inject: "true"
spec:
  selector:
    matchLabels: {app: consumer}
  template:
    metadata:
      labels: {app: consumer}
    spec:
      containers:
        - {name: consumer, image: "registry.example/consumer:1.0.0"}
