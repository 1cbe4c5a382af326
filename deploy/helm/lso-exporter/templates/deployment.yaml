{{- $shards := include "lso-exporter.shards" . }}
{{- $claims := include "lso-exporter.claims" . }}
{{- $env := .Values.env | default list }}
{{- if $shards }}
  {{- /* Variables, not the file: a new count must replace the pods. */}}
  {{- $env = append $env (dict "name" "LSO_EXPORTER_SHARD_COUNT" "value" $shards) }}
  {{- $env = append $env (dict "name" "LSO_EXPORTER_SHARD_INDEX" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.name"))) }}
{{- end }}
{{- range (include "lso-exporter.exporters" . | fromJson).list }}
{{- $component := .component }}
---
apiVersion: apps/v1
kind: {{ if $shards }}StatefulSet{{ else }}Deployment{{ end }}
metadata:
  name: {{ include "lso-exporter.workloadName" (dict "root" $ "exporter" .) }}
  labels:
    {{- include "lso-exporter.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ .component }}
  {{- with $.Values.deploymentAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ .replicas }}
  revisionHistoryLimit: 3
  {{- if $shards }}
  serviceName: {{ .name }}
  podManagementPolicy: Parallel
  {{- if $claims }}
  {{- /* These templates cannot change, so they have no label that an upgrade changes. */}}
  volumeClaimTemplates:
    - metadata:
        name: {{ include "lso-exporter.claimVolume" $ }}
      spec:
        {{- include "lso-exporter.claimSpec" $ | nindent 8 }}
  {{- end }}
  {{- else }}
  {{- /*
  Stopping the old pod first loses one sweep. An overlap would duplicate every series,
  and the new pod could not mount a claim on another node.
  */}}
  strategy:
    {{- if gt (int .replicas) 1 }}
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
    {{- else }}
    type: Recreate
    {{- end }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "lso-exporter.selectorLabels" $ | nindent 6 }}
      app.kubernetes.io/component: {{ .component }}
  template:
    metadata:
      labels:
        {{- /*
        Selector labels take precedence. The chart version is left out, so that a new
        version alone does not replace the pods.
        */}}
        {{- $own := include "lso-exporter.selectorLabels" $ | fromYaml }}
        {{- $own = set $own "app.kubernetes.io/component" .component }}
        {{- mergeOverwrite (deepCopy $.Values.commonLabels) $.Values.podLabels $own | toYaml | nindent 8 }}
      {{- $annotations := deepCopy $.Values.podAnnotations }}
      {{- include "lso-exporter.allowEviction" (dict "annotations" $annotations "values" $.Values) }}
      {{- if $.Values.restartOnChange }}
      {{- $_ := set $annotations "checksum/config" (list .config $.Values.secrets | toJson | sha256sum) }}
      {{- end }}
      {{- with $annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "lso-exporter.serviceAccountName" $ }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with include "lso-exporter.pullSecrets" (dict "own" $.Values.image.pullSecrets "global" $.Values.global) }}
      imagePullSecrets:
        {{- . | nindent 8 }}
      {{- end }}
      {{- with $.Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with $.Values.hostAliases }}
      hostAliases:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        {{- with $.Values.user }}
        runAsUser: {{ . }}
        runAsGroup: {{ . }}
        fsGroup: {{ . }}
        {{- end }}
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: lso-exporter
          image: {{ include "lso-exporter.imageReference" (dict "image" $.Values.image "version" $.Chart.AppVersion) | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args:
            - serve
            - --config.file=/etc/lso-exporter/config/lso-exporter.yml
          {{- with include "lso-exporter.clientPath" $.Values }}
          workingDir: {{ . }}
          {{- end }}
          {{- $workload := dict "values" (dict "POD_WORKLOAD" (print "deployment/" .name)) }}
          {{- if $shards }}{{ $workload = dict "fields" (dict "POD_WORKLOAD" "metadata.name") }}{{ end }}
          {{- $state := dict }}
          {{- with include "lso-exporter.stateDirectory" $ }}{{ $state = dict "values" (dict "STATE_DIRECTORY" .) }}{{ end }}
          {{- with include "lso-exporter.env" (merge (dict "env" $env "resources" .resources) $workload $state) }}
          env:
            {{- . | nindent 12 }}
          {{- end }}
          ports:
            - name: metrics
              containerPort: {{ $.Values.port }}
            {{- if $.Values.web.existingSecret }}
            - name: health
              containerPort: {{ $.Values.web.healthPort }}
            {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          {{- /*
          Liveness ignores Kafka: a restart would only lose history. Readiness reflects
          the view of the cluster and does not affect scraping.
          */}}
          livenessProbe:
            {{- include "lso-exporter.probe" (dict "root" $ "path" "/healthz") | nindent 12 }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            {{- include "lso-exporter.probe" (dict "root" $ "path" "/readyz") | nindent 12 }}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 3
          {{- with .resources }}
          resources:
            {{- $at := empty $.Values.instances | ternary "resources" (printf "instances.%s.resources" $component) }}
            {{- include "lso-exporter.resources" (dict "resources" . "at" $at) | nindent 12 }}
          {{- end }}
          volumeMounts:
            - name: config
              mountPath: /etc/lso-exporter/config
              readOnly: true
            {{- if $.Values.web.existingSecret }}
            - name: web
              mountPath: /etc/lso-exporter/web
              readOnly: true
            {{- end }}
            {{- range $name := keys ($.Values.secrets | default dict) | sortAlpha }}
            - name: secret-{{ $name }}
              mountPath: /etc/lso-exporter/secrets/{{ $name }}
              readOnly: true
            {{- end }}
            {{- with include "lso-exporter.clientPath" $.Values }}
            - name: command-config
              mountPath: {{ . }}
              readOnly: true
            {{- end }}
            {{- with include "lso-exporter.scratchVolume" $.Values }}
            - name: {{ . }}
              mountPath: /tmp
            {{- end }}
            {{- if $claims }}
            - name: {{ include "lso-exporter.claimVolume" $ }}
              mountPath: {{ include "lso-exporter.stateDirectory" $ }}
            {{- end }}
            {{- with $.Values.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ .name }}
        {{- with $.Values.web.existingSecret }}
        - name: web
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- range $name := keys ($.Values.secrets | default dict) | sortAlpha }}
        - name: secret-{{ $name }}
          secret:
            secretName: {{ include "lso-exporter.secretName" (dict "root" $ "name" $name) }}
            defaultMode: 0440
        {{- end }}
        {{- with ($.Values.commandConfig).existingSecret }}
        - name: command-config
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
        {{- with include "lso-exporter.scratchVolume" $.Values }}
        - name: {{ . }}
          emptyDir: {}
        {{- end }}
        {{- if and $claims (not $shards) }}
        - name: {{ include "lso-exporter.claimVolume" $ }}
          persistentVolumeClaim:
            claimName: {{ .name }}-proof
        {{- end }}
        {{- with $.Values.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $.Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if and $.Values.topologySpread (gt (int .replicas) 1) }}
      topologySpreadConstraints:
        {{- range $.Values.topologySpread }}
        - topologyKey: {{ .topologyKey }}
          maxSkew: {{ .maxSkew }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              {{- include "lso-exporter.selectorLabels" $ | nindent 14 }}
              app.kubernetes.io/component: {{ $component }}
        {{- end }}
      {{- end }}
{{- end }}
