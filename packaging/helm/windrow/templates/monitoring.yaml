{{- if .Values.monitoring.enabled }}
{{- $name := include "windrow.name" . }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels:
    {{- include "windrow.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "windrow.selector" . | nindent 6 }}
      app.kubernetes.io/component: server
  endpoints:
    - port: https
      honorLabels: true # the label namespace is that of the tasks
      relabelings: # the dashboard and the alert rules expect one job for each cluster
        - {replacement: {{ include "windrow.job" . }}, targetLabel: job}
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
      scheme: https
      authorization: {credentials: {name: {{ include "windrow.secret" . }}, key: metrics.token}}
      tlsConfig:
        ca: {secret: {name: {{ .Values.tls.serverSecret | default (printf "%s-server-tls" $name) }}, key: ca.crt}}
        serverName: {{ $name }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-worker
  labels:
    {{- include "windrow.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "windrow.selector" . | nindent 6 }}
      app.kubernetes.io/component: worker
  podMetricsEndpoints:
    - port: https
      relabelings:
        - {replacement: {{ include "windrow.job" . }}, targetLabel: job}
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
      scheme: https
      authorization: {credentials: {name: {{ include "windrow.secret" . }}, key: metrics.token}}
      tlsConfig:
        ca: {secret: {name: {{ .Values.tls.workerSecret | default (printf "%s-worker-tls" $name) }}, key: ca.crt}}
        serverName: {{ $name }}-worker-0.{{ $name }}-worker.{{ .Release.Namespace }}.svc # all workers share one certificate
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels:
    {{- include "windrow.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec: {{ .Files.Get "alerts.yaml" | nindent 2 }}
---
# Grafana's Helm chart imports dashboards with this label.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  labels:
    {{- include "windrow.labels" . | nindent 4 }}
    grafana_dashboard: "1"
data:
  windrow.json: {{ .Files.Get "dashboard.json" | quote }}
{{- end }}
