# Alert rules for Prometheus. All servers report the same numbers about queues, so the rules use
# the highest one of each job. A job is one cluster, with its servers and its workers.
groups:
  - name: windrow
    rules:
      - alert: WindrowNoLeader
        expr: max by (job) (windrow_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader, so it accepts no tasks"
          description: A majority of the servers must run and reach each other. `windrow cluster status` shows which ones respond.
      - alert: WindrowServerDown
        expr: up == 0 and on (job, instance) max_over_time(windrow_raft_term[1d]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: The cluster works as long as a majority of its servers does.
      - alert: WindrowServerBehind
        # Compares with the leader's value of a minute ago: Prometheus reads the servers one after the other.
        expr: max by (job) (windrow_applied_index offset 1m) - on (job) group_right windrow_applied_index > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is more than a minute behind the leader"
          description: Its disk or network is too slow.
      - alert: WindrowDiskLow
        expr: windrow_disk_free_bytes < windrow_disk_min_free_bytes
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} accepts no new work, because its disk is almost full"
          description: "{{ $value | humanize1024 }}B are free. Enlarge the disk, or keep finished tasks for a shorter time."
      - alert: WindrowDiskFillsUp
        expr: predict_linear(windrow_disk_free_bytes[6h], 86400) < windrow_disk_min_free_bytes and windrow_disk_free_bytes >= windrow_disk_min_free_bytes
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will have no disk space for new work within a day"
          description: Enlarge the disk, or keep finished tasks for a shorter time.
      - alert: WindrowMemoryLow
        expr: windrow_memory_used_bytes >= windrow_memory_limit_bytes
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} accepts no new work, because its memory is almost full"
          description: Let waiting tasks finish, purge some, or give the servers more memory.
      - alert: WindrowMemoryFillsUp
        expr: windrow_memory_used_bytes / windrow_memory_limit_bytes > 0.8 < 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will soon have no memory for new work"
          description: Let waiting tasks finish, purge some, or give the servers more memory.
      - alert: WindrowCertificateExpiresSoon
        expr: windrow_certificate_expiry_timestamp_seconds - time() < 14 * 86400 >= 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within two weeks"
          description: Renew it with `windrow cluster tls init`. The node needs no restart.
      - alert: WindrowCertificateExpires
        expr: windrow_certificate_expiry_timestamp_seconds - time() < 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} has expired, or will within a day"
          description: Renew it with `windrow cluster tls init`. The node needs no restart.
      - alert: WindrowBackupsFail
        expr: max by (job) (windrow_backup_failing) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The scheduled backups of {{ $labels.job }} fail"
          description: The leader's log says why.
      - alert: WindrowSecretsKeyMissing
        expr: windrow_secrets_keys_missing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks a key for secrets"
          description: Tasks depend on the other servers for credentials. `windrow cluster doctor` says what to do.
      - alert: WindrowNoWorkers
        expr: max by (job) (windrow_worker_slots) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no workers, so no tasks run"
          description: "`windrow cluster worker list` shows the workers and their states."
      - alert: WindrowTasksWait
        expr: max by (job, namespace, queue) (windrow_queue_oldest_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Tasks in the queue {{ $labels.queue }} have waited for {{ $value | humanizeDuration }}"
          description: Add workers, or check whether the queue is paused or limited. Namespace {{ $labels.namespace }}.
      - alert: WindrowTasksFail
        expr: |
          max by (job) (
            sum by (job, instance) (rate(windrow_task_transitions_total{state="failure"}[15m]))
            / sum by (job, instance) (rate(windrow_task_transitions_total{state=~"success|failure"}[15m]))
          ) > 0.2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the tasks of {{ $labels.job }} fail"
          description: "`windrow task list --state failure` shows them."
      - alert: WindrowDeadLetters
        expr: max by (job, namespace, queue) (windrow_queue_dead) > 0
        labels: {severity: warning}
        annotations:
          summary: "The queue {{ $labels.queue }} has {{ $value }} dead letters"
          description: These tasks lost too many workers. `windrow task list --dead --queue {{ $labels.queue }}` shows them. Namespace {{ $labels.namespace }}.
      - alert: WindrowQuotaNearlyUsed
        expr: max by (job, namespace, quota) (windrow_quota_used / windrow_quota_limit) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The namespace {{ $labels.namespace }} uses {{ $value | humanizePercentage }} of its quota {{ $labels.quota }}"
          description: Above it, new work is refused. `windrow namespace set` changes the quota.
      - alert: WindrowWebhookGivesUp
        expr: sum by (job) (increase(windrow_webhook_attempts_total{result="given_up"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} could not deliver webhook events for a day, and dropped them"
          description: "`windrow webhook show` shows the errors."
      - alert: WindrowRequestsFail
        expr: |
          sum by (job) (rate(windrow_http_requests_total{code=~"5.."}[5m]))
            / sum by (job) (rate(windrow_http_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail"
          description: The logs of the servers contain the reasons.
      - alert: WindrowWeakSandbox
        expr: windrow_sandbox_missing_layers > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs tasks in a weak sandbox"
          description: It lacks Landlock or seccomp. Only trusted code must run there.
      - alert: WindrowBug
        expr: windrow_isolated_entries > 0 or windrow_state_differences > 0 or increase(windrow_observer_panics_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has worked around a bug in Windrow"
          description: The server's log has an error with details. Please report it.
