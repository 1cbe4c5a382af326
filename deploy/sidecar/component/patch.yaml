apiVersion: apps/v1
kind: Deployment # the target in kustomization.yaml replaces the kind and the name
metadata:
  name: any
spec:
  template:
    metadata:
      labels:
        lso-exporter/scrape: "true"
    spec:
      volumes:
        - name: lso-exporter-files # client.properties, keystores
          secret: {secretName: lso-exporter-files, optional: true}
      initContainers:
        - name: lso-exporter
          image: ghcr.io/lso-exporter/lso-exporter:0.14.0
          args: [serve, --sidecar]
          # Put LSO_EXPORTER_KAFKA_BROKERS and other settings into these two, or into env.
          envFrom:
            - configMapRef: {name: lso-exporter-sidecar, optional: true}
            - secretRef: {name: lso-exporter-sidecar, optional: true}
          # No setting is fixed here, because env would override envFrom.
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # With these, alerts print their commands for kubectl exec.
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_CONTAINER, value: lso-exporter}
            - {name: POD_TEMPLATE_HASH, valueFrom: {fieldRef: {fieldPath: "metadata.labels['pod-template-hash']"}}}
            - {name: POD_TEMPLATE_GENERATION, valueFrom: {fieldRef: {fieldPath: "metadata.labels['pod-template-generation']"}}}
          ports:
            - {name: lso-exporter, containerPort: 10308}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          restartPolicy: Always
          workingDir: /etc/lso-exporter/client
          volumeMounts:
            - {name: lso-exporter-files, mountPath: /etc/lso-exporter/client, readOnly: true}
