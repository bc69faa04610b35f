# Configuration of windrowd. `man windrowd` explains all options.
# After a change: systemctl restart windrowd

data_dir: /var/lib/windrow

# Clients need the administrator's token from /var/lib/windrow/admin.token.
auth: token

# The API and the web UI listen on this machine only. To use them from other machines, or to
# create a cluster, replace this file by the one that `windrow cluster init` writes for you.
http_addr: 127.0.0.1:8080
raft_addr: 127.0.0.1:8090

# Traces for Jaeger, Tempo or Datadog. docs/guides/traces.md explains them.
#
# otlp_endpoint: http://localhost:4318
# trace_url: http://localhost:16686/trace/{trace_id}

# People sign in with OpenID Connect, for example at Keycloak, Google or Microsoft Entra ID.
# docs/guides/security.md explains the rules for roles.
#
# public_url: https://windrow.example.com
# oidc_issuer: https://login.example.com/realms/company
# oidc_client_id: windrow
# oidc_client_secret_file: /etc/windrow/oidc.secret
# oidc_roles: [sales-team=developer:sales]
