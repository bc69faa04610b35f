{{- $name := include "windrow.name" . }}
{{- if not .Values.existingSecret }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{ include "windrow.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
data:
  admin.token: {{ get $old "admin.token" | default (printf "wrt_%s" (randAlphaNum 43) | b64enc) }}
  metrics.token: {{ get $old "metrics.token" | default (printf "wrt_%s" (randAlphaNum 43) | b64enc) }}
  secrets.key: {{ get $old "secrets.key" | default (randBytes 32 | b64enc) }}
  {{- with .Values.signIn.clientSecret }}
  oidc.secret: {{ b64enc . }}
  {{- end }}
{{- end }}
{{- $roles := dict }}
{{- range $role := list "server" "worker" }}
{{- if not (get $.Values.tls (printf "%sSecret" $role)) }}
{{- $hosts := list (printf "*.%s-%s.%s.svc" $name $role $.Release.Namespace) "localhost" }}
{{- if eq $role "server" }}
{{- $hosts = concat $hosts (list $name (printf "%s.%s" $name $.Release.Namespace) (printf "%s.%s.svc" $name $.Release.Namespace)) }}
{{- end }}
{{- $_ := set $roles $role $hosts }}
{{- end }}
{{- end }}
{{- if .Values.tls.issuerRef }}
{{- range $role, $hosts := $roles }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $role }}
  labels: {{ include "windrow.labels" $ | nindent 4 }}
spec:
  secretName: {{ $name }}-{{ $role }}-tls
  issuerRef: {{ toYaml $.Values.tls.issuerRef | nindent 4 }}
  privateKey: {algorithm: ECDSA}
  usages: [digital signature, server auth, client auth]
  dnsNames: {{ toYaml $hosts | nindent 4 }}
  uris: ["windrow://{{ $role }}"]
{{- end }}
{{- else }}
{{- $ca := genCA (printf "%s authority" $name) 3650 }}
{{- range $role, $hosts := $roles }}
{{- $secret := printf "%s-%s-tls" $name $role }}
{{- $old := (lookup "v1" "Secret" $.Release.Namespace $secret).data }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $secret }}
  labels: {{ include "windrow.labels" $ | nindent 4 }}
data:
  {{- if $old }}
  {{- toYaml $old | nindent 2 }}
  {{- else }}
  {{- $cert := genSignedCert (printf "windrow://%s" $role) nil $hosts 3650 $ca }}
  ca.crt: {{ $ca.Cert | b64enc }}
  tls.crt: {{ $cert.Cert | b64enc }}
  tls.key: {{ $cert.Key | b64enc }}
  {{- end }}
{{- end }}
{{- end }}
