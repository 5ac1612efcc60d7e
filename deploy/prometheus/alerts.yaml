# Alerts for servers alone and for clusters, which Prometheus reads by `rule_files`. Each names the
# place in the documentation that tells what to do.
groups:
  - name: tessera
    rules:
      # This matches the targets that have been a Tessera server or member within a week, whatever their job.
      - alert: TesseraDown
        expr: up == 0 and on (job, instance) max_over_time(tessera_disk_size_bytes[7d])
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is down, or cannot be scraped"
          runbook: docs/guides/runbooks.md#server-down
      - alert: TesseraDiskFull
        expr: tessera_disk_full > 0 or increase(tessera_disk_short_total[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses writes: its disk is almost full"
          runbook: docs/guides/runbooks.md#disk-full
      - alert: TesseraDiskFills
        expr: predict_linear(tessera_disk_free_bytes[6h], 86400) < 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full within a day"
          runbook: docs/guides/runbooks.md#disk-full
      - alert: TesseraWritesRefused
        expr: sum by (instance, reason) (rate(tessera_ingest_requests_throttled_total[5m])) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses writes for lack of {{ $labels.reason }}"
          runbook: docs/guides/runbooks.md#memory-short
      - alert: TesseraMemoryShort
        expr: tessera_memory_used_bytes / tessera_memory_limit_bytes > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} soon has no memory for new rows"
          runbook: docs/guides/runbooks.md#memory-short
      - alert: TesseraTileWorkFails
        expr: increase(tessera_tile_work_failed_total[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "Rows do not leave the memory of {{ $labels.instance }}"
          runbook: docs/guides/runbooks.md#memory-short
      - alert: TesseraDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(tessera_log_fsync_duration_seconds_bucket[5m]))) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Every write of {{ $labels.instance }} waits for a slow disk"
          runbook: docs/guides/runbooks.md#memory-short
      - alert: TesseraQueriesWait
        expr: min_over_time(tessera_query_waiting[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Queries of {{ $labels.instance }} wait for each other"
          runbook: docs/guides/runbooks.md#slow-queries
      - alert: TesseraRequestsFail
        expr: sum by (instance) (rate(tessera_http_requests_total{status=~"5.."}[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Requests to {{ $labels.instance }} fail; its log says why"
          runbook: docs/guides/runbooks.md#one-server-out
      - alert: TesseraReportsFail
        expr: increase(tessera_magnetic_reports_failed_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Nobody will hear of some records that {{ $labels.instance }} rejected"
          runbook: docs/guides/buckets.md
      - alert: TesseraObjectsLost
        expr: tessera_magnetic_objects_lost > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} lacks stored rows, or they are damaged"
          runbook: docs/guides/runbooks.md#restore-a-backup
      - alert: TesseraBackupBehind
        expr: tessera_backup_lag_seconds > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The last five minutes of {{ $labels.instance }} cannot be restored from its backup"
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
          summary: "The clock of {{ $labels.instance }} is wrong"
          runbook: docs/guides/runbooks.md#clock-wrong
      - alert: TesseraCertificateEnds
        expr: 0 < tessera_tls_certificate_expiry_timestamp_seconds < time() + 7 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends within a week"
          runbook: docs/guides/tls.md#certificate-renewal

  - name: tessera-cluster
    rules:
      - alert: TesseraZoneOut
        expr: max by (zone) (tessera_cluster_members) == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "No member of zone {{ $labels.zone }} is there"
          runbook: docs/guides/runbooks.md#one-server-out
      - alert: TesseraNatsServerOut
        expr: max by (server) (tessera_cluster_nats_server_ready) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The NATS server {{ $labels.server }} is away or behind"
          runbook: docs/guides/runbooks.md#one-server-out
      - alert: TesseraNatsServerFills
        expr: max by (server) (tessera_cluster_nats_store_used_ratio) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The store of the NATS server {{ $labels.server }} is almost full"
          runbook: docs/guides/runbooks.md#disk-full
      - alert: TesseraNatsStreamFills
        expr: max by (stream) (tessera_cluster_nats_stream_used_ratio) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The NATS stream {{ $labels.stream }} has almost reached its limit"
          runbook: docs/guides/runbooks.md#disk-full
      - alert: TesseraNatsMajorityLost
        expr: sum(max by (server) (tessera_cluster_nats_server_ready)) < 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Most NATS servers are out: nothing is stored"
          runbook: docs/guides/runbooks.md#nats-majority-lost
      - alert: TesseraShardWithoutOwner
        expr: min(tessera_cluster_shards_without_owner) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Nobody takes the rows of some shards"
          runbook: docs/guides/runbooks.md#nats-majority-lost
