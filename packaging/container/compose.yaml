# Three servers on one machine, with certificates and a token:
#
#   docker compose -f packaging/container/compose.yaml up -d
#
# They survive the loss of one container, but not of the machine. In production, run each
# server on a machine of its own.
name: windrow

x-server: &server
  image: ${WINDROW_IMAGE:-windrow:latest}
  depends_on: {certificates: {condition: service_completed_successfully}}
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 11m # a minute more than WINDROW_DRAIN_TIMEOUT, for which running tasks can finish

x-options: &options
  WINDROW_RAFT_ADDR: 0.0.0.0:8090
  WINDROW_BOOTSTRAP_EXPECT: "3"
  WINDROW_JOIN: n1:8090,n2:8090,n3:8090
  WINDROW_TLS_CA: /etc/windrow/ca.pem
  WINDROW_SERVER: https://localhost:8080 # for `docker compose exec n1 windrow`
  WINDROW_EGRESS_ALLOW: ${WINDROW_EGRESS_ALLOW:-none} # private addresses that tasks and webhooks may reach, from any of the nodes
  WINDROW_OTLP_ENDPOINT: ${OTEL_EXPORTER_OTLP_ENDPOINT:-} # a collector for traces; empty for none

services:
  # Creates the certificate authority, and renews the certificates at each `up`.
  certificates:
    image: ${WINDROW_IMAGE:-windrow:latest}
    entrypoint: [/usr/bin/windrow, cluster, tls, init, --dir=/etc/windrow, "n1=n1,localhost,127.0.0.1", "n2=n2,localhost,127.0.0.1", "n3=n3,localhost,127.0.0.1"]
    read_only: true
    network_mode: none
    volumes: ["certificates:/etc/windrow"]

  n1:
    <<: *server
    ports: ["127.0.0.1:${WINDROW_PORT:-8080}:8080"]
    volumes: ["n1:/var/lib/windrow", "certificates:/etc/windrow:ro"]
    environment:
      <<: *options
      WINDROW_NODE_ID: n1
      WINDROW_ADVERTISE_HTTP: n1:8080
      WINDROW_ADVERTISE_RAFT: n1:8090
      WINDROW_TLS_CERT: /etc/windrow/n1.pem
      WINDROW_TLS_KEY: /etc/windrow/n1.key

  n2:
    <<: *server
    volumes: ["n2:/var/lib/windrow", "certificates:/etc/windrow:ro"]
    environment:
      <<: *options
      WINDROW_NODE_ID: n2
      WINDROW_ADVERTISE_HTTP: n2:8080
      WINDROW_ADVERTISE_RAFT: n2:8090
      WINDROW_TLS_CERT: /etc/windrow/n2.pem
      WINDROW_TLS_KEY: /etc/windrow/n2.key

  n3:
    <<: *server
    volumes: ["n3:/var/lib/windrow", "certificates:/etc/windrow:ro"]
    environment:
      <<: *options
      WINDROW_NODE_ID: n3
      WINDROW_ADVERTISE_HTTP: n3:8080
      WINDROW_ADVERTISE_RAFT: n3:8090
      WINDROW_TLS_CERT: /etc/windrow/n3.pem
      WINDROW_TLS_KEY: /etc/windrow/n3.key

volumes:
  certificates:
  n1:
  n2:
  n3:
