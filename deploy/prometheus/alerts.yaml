# Alerting rules for single servers and clusters. Add this file to `rule_files` in Prometheus.
# The `runbook` annotation of each alert points to the documentation that explains how to respond.
groups:
  - name: tessera
    rules:
      # Matches any target that has exposed Tessera metrics in the last week, regardless of its role and job label.
      - alert: TesseraDown
        expr: up == 0 and on (job, instance) max_over_time(tessera_event_loop_delay_max_seconds[7d])
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is down or cannot be scraped"
          runbook: docs/guides/runbooks.md#server-down
      - alert: TesseraDiskFull
        expr: tessera_disk_full > 0 or increase(tessera_disk_low_space_total[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is throttling writes because its disk is almost full"
          runbook: docs/guides/runbooks.md#disk-full
      - alert: TesseraDiskFills
        expr: predict_linear(tessera_disk_free_bytes[6h], 86400) < 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is predicted to fill up within 24 hours"
          runbook: docs/guides/runbooks.md#disk-full
      - alert: TesseraWritesRefused
        expr: sum by (instance, reason) (rate(tessera_ingest_requests_throttled_total[5m])) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is throttling writes (exhausted resource: {{ $labels.reason }})"
          runbook: docs/guides/runbooks.md#memory-short
      - alert: TesseraMemoryShort
        expr: tessera_memory_used_bytes / tessera_memory_limit_bytes > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is above 90% of the memory limit at which writes are throttled"
          runbook: docs/guides/runbooks.md#memory-short
      - alert: TesseraTileWorkFails
        expr: increase(tessera_tile_work_failed_total[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "Tile maintenance is failing on {{ $labels.instance }}, so rows may not be flushed from memory"
          runbook: docs/guides/runbooks.md#tile-work-failing
      - alert: TesseraTileStuck
        expr: tessera_tiles_failing > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Maintenance of {{ $labels.table }} has been failing on {{ $labels.instance }} for 10 minutes"
          runbook: docs/guides/runbooks.md#tile-work-failing
      - alert: TesseraTileWorkBehind
        expr: tessera_tile_work_due > 100
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Tile maintenance on {{ $labels.instance }} has had more than 100 tasks waiting for an hour"
          runbook: docs/guides/runbooks.md#background-work-behind
      - alert: TesseraRoleOut
        expr: tessera_cluster_role_members == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "No {{ $labels.role }} member is running, so {{ $labels.instance }} does that work too"
          runbook: docs/guides/runbooks.md#role-out
      - alert: TesseraSchedulesBehind
        expr: tessera_scheduled_queries_wait_seconds > 60
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Scheduled queries on {{ $labels.instance }} wait more than a minute for their turn"
          runbook: docs/guides/runbooks.md#background-work-behind
      - alert: TesseraViewsBehind
        expr: tessera_views_wait_seconds > 600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A materialized view on {{ $labels.instance }} has not been refreshed for 10 minutes, so its source's rows may not expire"
          runbook: docs/guides/runbooks.md#background-work-behind
      - alert: TesseraRollbackFailing
        expr: tessera_rollbacks_failing > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A failed statement cannot be rolled back on {{ $labels.instance }}, so its rows stay locked"
          runbook: docs/guides/runbooks.md#rollback-failing
      - alert: TesseraViewFailing
        expr: tessera_views_failing > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The refresh of a materialized view fails on {{ $labels.instance }}"
          runbook: docs/guides/runbooks.md#view-failing
      - alert: TesseraDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(tessera_wal_fsync_duration_seconds_bucket[5m]))) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Slow disk on {{ $labels.instance }}: p99 WAL fsync latency is above 50 ms"
          runbook: docs/guides/runbooks.md#memory-short
      - alert: TesseraQueriesWait
        expr: min_over_time(tessera_query_waiting[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Queries have been queuing on {{ $labels.instance }} for 10 minutes"
          runbook: docs/guides/runbooks.md#slow-queries
      - alert: TesseraEventLoopBlocked
        expr: tessera_event_loop_delay_max_seconds > 0.3
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The main thread of {{ $labels.instance }} is repeatedly blocked for more than 300 ms"
          runbook: docs/guides/runbooks.md#event-loop-blocked
      - alert: TesseraRequestsFail
        expr: sum by (instance) (rate(tessera_http_requests_total{status=~"5.."}[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Requests to {{ $labels.instance }} are failing with 5xx errors; see the server log"
          runbook: docs/guides/runbooks.md#one-server-out
      - alert: TesseraReportsFail
        expr: increase(tessera_magnetic_reports_failed_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} failed to write error reports for rejected records"
          runbook: docs/guides/buckets.md
      - alert: TesseraObjectsLost
        expr: tessera_magnetic_objects_lost > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has missing, corrupt or unreadable objects"
          runbook: docs/guides/runbooks.md#restore-a-backup
      - alert: TesseraBackupBehind
        expr: tessera_backup_lag_seconds > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The backup of {{ $labels.instance }} is more than 5 minutes behind; newer writes cannot be restored"
          runbook: docs/guides/runbooks.md#backup-failing
      - alert: TesseraBackupFailing
        expr: tessera_backup_failing > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The backup of {{ $labels.instance }} is failing"
          runbook: docs/guides/runbooks.md#backup-failing
      - alert: TesseraClockWrong
        expr: abs(tessera_cluster_clock_ahead_seconds) > 10 or tessera_clock_ahead_seconds > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Clock skew detected on {{ $labels.instance }}"
          runbook: docs/guides/runbooks.md#clock-wrong
      - alert: TesseraCertificateEnds
        expr: 0 < tessera_tls_certificate_expiry_timestamp_seconds < time() + 7 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires within 7 days"
          runbook: docs/guides/tls.md#certificate-renewal

  - name: tessera-cluster
    rules:
      - alert: TesseraZoneOut
        expr: max by (zone) (tessera_cluster_members) == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Zone {{ $labels.zone }} has no live members"
          runbook: docs/guides/runbooks.md#one-server-out
      - alert: TesseraLinkBroken
        expr: tessera_cluster_link_broken == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The member {{ $labels.member }} cannot reach {{ $labels.instance }}"
          runbook: docs/guides/runbooks.md#link-broken
      - alert: TesseraCellsDisagree
        expr: tessera_cell_account_disputed == 1 or tessera_cell_secret_refused == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The cell of {{ $labels.instance }} disagrees with another one, and refuses requests"
          runbook: docs/guides/runbooks.md#cells-disagree
      - alert: TesseraNatsServerOut
        expr: max by (server) (tessera_cluster_nats_server_ready) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "NATS server {{ $labels.server }} is down or lagging"
          runbook: docs/guides/runbooks.md#one-server-out
      - alert: TesseraNatsServerFills
        expr: max by (server) (tessera_cluster_nats_store_used_ratio) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The storage of NATS server {{ $labels.server }} is more than 80% full"
          runbook: docs/guides/runbooks.md#disk-full
      - alert: TesseraNatsStreamFills
        expr: max by (stream) (tessera_cluster_nats_stream_used_ratio) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "NATS stream {{ $labels.stream }} is above 80% of its limit"
          runbook: docs/guides/runbooks.md#disk-full
      - alert: TesseraNatsMajorityLost
        expr: sum(max by (server) (tessera_cluster_nats_server_ready)) < 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "NATS has lost quorum; writes cannot be stored"
          runbook: docs/guides/runbooks.md#nats-majority-lost
      - alert: TesseraShardWithoutOwner
        expr: min(tessera_cluster_shards_without_owner) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Some shards have no owner and cannot accept writes"
          runbook: docs/guides/runbooks.md#nats-majority-lost
