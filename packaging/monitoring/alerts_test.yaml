# Run by promtool test rules.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'windrow_leader{job="a",instance="n1"}', values: "1 0x60"}
      - {series: 'windrow_leader{job="a",instance="n2"}', values: "0 0 0 1x60"}
      - {series: 'windrow_leader{job="b",instance="m1"}', values: "0x60"}
      - {series: 'windrow_raft_term{job="a",instance="n1"}', values: "3x5 _x55"}
      - {series: 'up{job="a",instance="n1"}', values: "1x5 0x55"}
      - {series: 'up{job="other",instance="x"}', values: "0x60"}
      - {series: 'windrow_disk_free_bytes{job="a",instance="n1"}', values: "1073741824x60"}
      - {series: 'windrow_disk_min_free_bytes{job="a",instance="n1"}', values: "2147483648x60"}
      - {series: 'windrow_applied_index{job="a",instance="n1"}', values: "1000000+200000x60"}
      - {series: 'windrow_applied_index{job="a",instance="n2"}', values: "100000+100000x60"}
      - {series: 'windrow_applied_index{job="a",instance="n3"}', values: "900000+200000x60"} # read half a minute earlier
      - {series: 'windrow_queue_oldest_seconds{job="a",instance="n1",namespace="default",queue="mail"}', values: "1000x60"}
      - {series: 'windrow_queue_oldest_seconds{job="a",instance="n2",namespace="default",queue="mail"}', values: "1000x60"}
      - {series: 'windrow_task_transitions_total{job="a",instance="n1",state="failure"}', values: "0+30x60"}
      - {series: 'windrow_task_transitions_total{job="a",instance="n1",state="success"}', values: "0+60x60"}
    alert_rule_test:
      - alertname: WindrowNoLeader
        eval_time: 10m
        exp_alerts:
          - exp_labels: {job: b, severity: critical}
            exp_annotations:
              summary: b has no leader, so it accepts no tasks
              description: A majority of the servers must run and reach each other. `windrow cluster status` shows which ones respond.
      - alertname: WindrowServerDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: a, instance: n1, severity: warning}
            exp_annotations:
              summary: n1 does not respond
              description: The cluster works as long as a majority of its servers does.
      - alertname: WindrowServerBehind
        eval_time: 10m
        exp_alerts:
          - exp_labels: {job: a, instance: n2, severity: warning}
            exp_annotations:
              summary: n2 is more than a minute behind the leader
              description: Its disk or network is too slow.
      - alertname: WindrowDiskLow
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: a, instance: n1, severity: critical}
            exp_annotations:
              summary: n1 accepts no new work, because its disk is almost full
              description: 1GiB are free. Enlarge the disk, or keep finished tasks for a shorter time.
      - alertname: WindrowTasksWait
        eval_time: 10m
        exp_alerts:
          - exp_labels: {job: a, namespace: default, queue: mail, severity: warning}
            exp_annotations:
              summary: Tasks in the queue mail have waited for 16m 40s
              description: Add workers, or check whether the queue is paused or limited. Namespace default.
      - alertname: WindrowTasksFail
        eval_time: 40m
        exp_alerts:
          - exp_labels: {job: a, severity: warning}
            exp_annotations:
              summary: 33.33% of the tasks of a fail
              description: "`windrow task list --state failure` shows them."
      - alertname: WindrowBug
        eval_time: 40m
  - interval: 1m
    input_series:
      - {series: 'windrow_memory_used_bytes{job="a",instance="n1"}', values: "100x20"}
      - {series: 'windrow_memory_used_bytes{job="a",instance="n2"}', values: "90x20"}
      - {series: 'windrow_memory_used_bytes{job="a",instance="n3"}', values: "10x20"}
      - {series: 'windrow_memory_limit_bytes{job="a",instance="n1"}', values: "100x20"}
      - {series: 'windrow_memory_limit_bytes{job="a",instance="n2"}', values: "100x20"}
      - {series: 'windrow_memory_limit_bytes{job="a",instance="n3"}', values: "100x20"}
      - {series: 'windrow_certificate_expiry_timestamp_seconds{job="a",instance="n1"}', values: "3600x20"}
      - {series: 'windrow_certificate_expiry_timestamp_seconds{job="a",instance="n2"}', values: "500000x20"}
      - {series: 'windrow_certificate_expiry_timestamp_seconds{job="a",instance="n3"}', values: "9000000x20"}
      - {series: 'windrow_backup_failing{job="a",instance="n1"}', values: "1x20"}
      - {series: 'windrow_backup_failing{job="a",instance="n2"}', values: "0x20"}
      - {series: 'windrow_secrets_keys_missing{job="a",instance="n1"}', values: "1x20"}
      - {series: 'windrow_secrets_keys_missing{job="a",instance="n2"}', values: "0x20"}
    alert_rule_test:
      - alertname: WindrowMemoryLow
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: a, instance: n1, severity: critical}
            exp_annotations:
              summary: n1 accepts no new work, because its memory is almost full
              description: Let waiting tasks finish, purge some, or give the servers more memory.
      - alertname: WindrowMemoryFillsUp
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: a, instance: n2, severity: warning}
            exp_annotations:
              summary: n2 will soon have no memory for new work
              description: Let waiting tasks finish, purge some, or give the servers more memory.
      - alertname: WindrowCertificateExpiresSoon
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: a, instance: n2, severity: warning}
            exp_annotations:
              summary: The certificate of n2 expires within two weeks
              description: Renew it with `windrow cluster tls init`. The node needs no restart.
      - alertname: WindrowCertificateExpires
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: a, instance: n1, severity: critical}
            exp_annotations:
              summary: The certificate of n1 has expired, or will within a day
              description: Renew it with `windrow cluster tls init`. The node needs no restart.
      - alertname: WindrowBackupsFail
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: a, severity: critical}
            exp_annotations:
              summary: The scheduled backups of a fail
              description: The leader's log says why.
      - alertname: WindrowSecretsKeyMissing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: a, instance: n1, severity: warning}
            exp_annotations:
              summary: n1 lacks a key for secrets
              description: Tasks depend on the other servers for credentials. `windrow cluster doctor` says what to do.
