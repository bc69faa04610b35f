{{- define "windrow.name" -}}
{{- if contains "windrow" .Release.Name }}{{ .Release.Name | trunc 40 | trimSuffix "-" }}{{ else }}{{ printf "%s-windrow" (.Release.Name | trunc 32 | trimSuffix "-") }}{{ end }}
{{- end }}

{{- define "windrow.selector" -}}
app.kubernetes.io/name: windrow
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "windrow.labels" -}}
{{ include "windrow.selector" . }}
app.kubernetes.io/version: {{ .Values.image.tag | default .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "windrow.secret" -}}
{{ .Values.existingSecret | default (include "windrow.name" .) }}
{{- end }}

{{/* The name of this cluster in Prometheus. */}}
{{- define "windrow.job" -}}
{{ .Release.Namespace }}/{{ .Release.Name }}
{{- end }}

{{/* The Raft addresses of all servers. */}}
{{- define "windrow.join" -}}
{{- $name := include "windrow.name" . }}
{{- $list := list }}
{{- range until (int .Values.servers.replicas) }}
{{- $list = append $list (printf "%s-server-%d.%s-server.%s.svc:8090" $name . $name $.Release.Namespace) }}
{{- end }}
{{- join "," $list }}
{{- end }}

{{/* The text of an option. Helm reads numbers as floats, and would write large ones as 1e+08. */}}
{{- define "windrow.option" -}}
{{- if kindIs "float64" . }}{{ toJson . }}{{ else if kindIs "slice" . }}{{ join "," . }}{{ else }}{{ . }}{{ end }}
{{- end }}

{{/* The pod of servers and workers. Arguments: the chart's context, role, and values of the role. */}}
{{- define "windrow.pod" -}}
{{- $name := include "windrow.name" .root }}
{{- $host := printf "$(POD_NAME).%s-%s.%s.svc" $name .role .root.Release.Namespace }}
metadata:
  labels:
    {{- include "windrow.labels" .root | nindent 4 }}
    app.kubernetes.io/component: {{ .role }}
spec:
  {{- with .root.Values.imagePullSecrets }}
  imagePullSecrets: {{ toYaml . | nindent 4 }}
  {{- end }}
  automountServiceAccountToken: false
  enableServiceLinks: false # their variables also start with WINDROW_
  terminationGracePeriodSeconds: {{ add .root.Values.drainTimeoutSeconds 60 }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "windrow.selector" .root | nindent 10 }}
          app.kubernetes.io/component: {{ .role }}
  {{- with .values.nodeSelector }}
  nodeSelector: {{ toYaml . | nindent 4 }}
  {{- end }}
  {{- with .values.tolerations }}
  tolerations: {{ toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: windrowd
      image: "{{ .root.Values.image.repository }}:{{ .root.Values.image.tag | default .root.Chart.AppVersion }}"
      imagePullPolicy: {{ .root.Values.image.pullPolicy }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - {name: WINDROW_SERVER, value: "https://localhost:8080"} # for `kubectl exec windrow-server-0 -- windrow`
        {{- if hasKey (.values.options | default dict) "drain_timeout" }}
        {{- fail "set drainTimeoutSeconds instead of the option drain_timeout, so that Kubernetes waits long enough" }}
        {{- end }}
        {{- $options := dict
          "node_id" "$(POD_NAME)" "role" .role "auth" "token" "join" (include "windrow.join" .root)
          "drain_timeout" (printf "%ds" (int .root.Values.drainTimeoutSeconds))
          "http_addr" "0.0.0.0:8080" "advertise_http" (printf "%s:8080" $host)
          "raft_addr" "0.0.0.0:8090" "advertise_raft" (printf "%s:8090" $host)
          "tls_ca" "/etc/windrow/tls/ca.crt" "tls_cert" "/etc/windrow/tls/tls.crt" "tls_key" "/etc/windrow/tls/tls.key" }}
        {{- range $key, $value := merge (dict) .values.options .options $options }}
        - {name: WINDROW_{{ upper $key }}, value: {{ include "windrow.option" $value | quote }}}
        {{- end }}
        {{- with .values.env }}{{ toYaml . | nindent 8 }}{{ end }}
      ports:
        - {name: https, containerPort: 8080}
        - {name: raft, containerPort: 8090}
      startupProbe:
        httpGet: {path: /livez, port: https, scheme: HTTPS}
        periodSeconds: 2
        failureThreshold: 300 # a server with much data loads it first
      livenessProbe:
        httpGet: {path: /livez, port: https, scheme: HTTPS}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe: # a new worker first prepares the modules in use, for up to two minutes
        httpGet: {path: /readyz, port: https, scheme: HTTPS}
        periodSeconds: 5
        timeoutSeconds: 5
      {{- if and (eq .role "server") (semverCompare ">=1.30.0-0" .root.Capabilities.KubeVersion.Version) }}
      lifecycle: # services and ingresses need a moment until they send no more requests to this pod
        preStop: {sleep: {seconds: 5}}
      {{- end }}
      resources: {{ toYaml .values.resources | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/windrow}
        - {name: tls, mountPath: /etc/windrow/tls, readOnly: true}
        {{- if eq .role "server" }}
        - {name: secrets, mountPath: /etc/windrow/secrets, readOnly: true}
        - {name: secrets, mountPath: /var/lib/windrow/admin.token, subPath: admin.token, readOnly: true}
        {{- end }}
  volumes:
    - name: tls
      secret:
        secretName: {{ get .root.Values.tls (printf "%sSecret" .role) | default (printf "%s-%s-tls" $name .role) }}
        defaultMode: 0440
    {{- if eq .role "server" }}
    - name: secrets
      secret:
        secretName: {{ include "windrow.secret" .root }}
        defaultMode: 0440
    {{- else }}
    - name: data
      emptyDir: {}
    {{- end }}
{{- end }}
