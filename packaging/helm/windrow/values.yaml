image:
  repository: windrow
  tag: "" # default: appVersion of the chart
  pullPolicy: IfNotPresent
imagePullSecrets: []

# How long a stopping pod waits for its running tasks. Its grace period is a minute longer.
drainTimeoutSeconds: 600

# Servers store all data and answer requests. They run no tasks.
servers:
  replicas: 3 # 1, 3 or 5. Do not change this without reading docs/guides/cluster.md
  storage: 20Gi
  storageClass: "" # default: that of the cluster
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 2Gi}
  options: {} # options of windrowd, such as log_level: debug
  env: [] # other variables, such as [{name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio}]
  nodeSelector: {}
  tolerations: []

# Workers run tasks, open their connections, and store nothing.
workers:
  replicas: 2
  concurrency: 8 # tasks that one worker runs at the same time
  sandboxMemory: 1GiB # for the sandboxes of all these tasks
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 2Gi}
  options: {} # such as queues: mail,reports, or egress_allow: 10.1.0.0/16 for databases with private addresses
  env: []
  nodeSelector: {}
  tolerations: []
  # Changes the number of workers with the number of waiting and running tasks. Needs KEDA, and
  # Prometheus with the metrics of the servers.
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 20
    prometheus: http://prometheus-operated.monitoring.svc:9090
    selector: "" # only count these queues, such as queue=~"mail|reports"

# By default, the chart creates an authority and certificates that are valid for ten years.
tls:
  # Use cert-manager instead. Its issuer must be able to sign certificates for internal names.
  issuerRef: {} # such as {kind: Issuer, name: windrow-ca}
  # Or create these secrets yourself, with the keys ca.crt, tls.crt and tls.key.
  serverSecret: ""
  workerSecret: ""

# The secret with the administrator's token (admin.token), the token with which Prometheus reads
# the metrics (metrics.token), and the key that encrypts secrets (secrets.key). By default, the
# chart creates it and keeps it when you uninstall the release.
existingSecret: ""

# People sign in with OpenID Connect. docs/guides/security.md explains the rules for roles.
signIn:
  issuer: "" # such as https://login.example.com/realms/company
  clientID: windrow
  clientSecret: "" # or add the key oidc.secret to existingSecret
  publicURL: "" # default: that of the ingress
  roles: [] # such as [sales-team=developer:sales]

ingress:
  enabled: false
  className: ""
  host: windrow.example.com
  annotations: # the servers speak HTTPS; this is for ingress-nginx
    nginx.ingress.kubernetes.io/backend-protocol: HTTPS
  tlsSecret: ""

# For the Prometheus operator and Grafana.
monitoring:
  enabled: false # ServiceMonitor, PodMonitor, alert rules and dashboard
  labels: {} # of the monitors and the rules, if your Prometheus selects them by label
