# docs/operators/trouble.md says what to do about each alert.
# A cluster that was restored from a backup has no consumers, so it is muted until it is unblocked.
groups:
  - name: queencell
    rules:
      - alert: QueenCellConsumerDead
        expr: >-
          queencell_group_oldest_age_seconds > 120
          and queencell_group_idle_seconds > 120
          and queencell_group_paused == 0
          unless on (tenant) queencell_cluster_muted
        for: 3m
        # Tenants of a free plan come and go all day.
        labels: {severity: '{{ if eq $labels.plan "free" }}warning{{ else }}critical{{ end }}'}
        annotations:
          summary: "Group {{ $labels.group }} of queue {{ $labels.queue }} has due messages and no active consumer"

      - alert: QueenCellMessageOld
        expr: >-
          queencell_group_oldest_age_seconds > 900
          and queencell_group_idle_seconds <= 120
          and queencell_group_paused == 0
          unless on (tenant) queencell_cluster_muted
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} of queue {{ $labels.queue }} has a message that has been due for {{ $value | humanizeDuration }}"

      - alert: QueenCellBacklogGrowing
        expr: >-
          queencell_group_backlog_messages{group!="",tenant!="dormant"} > 1000
          and deriv(queencell_group_backlog_messages[10m]) > 0
          unless on (tenant) queencell_cluster_muted
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} of queue {{ $labels.queue }} falls behind, now by {{ $value }} messages"

      - alert: QueenCellPauseForgotten
        expr: >-
          queencell_group_paused == 1 and queencell_group_backlog_messages > 0
          unless on (tenant) queencell_cluster_muted
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} of queue {{ $labels.queue }} has been paused for an hour"

      # The series moves to another instance at a take-over, and has a gap while there is no owner.
      # A tenant that is not in memory has one series without a queue for most of its queues, so then its sum decides.
      - alert: QueenCellDeadLetters
        expr: >-
          max by (cell, tenant, queue) (queen_dlq_depth_by_queue{queue!=""}) > 0
          unless max by (cell, tenant, queue) (queen_dlq_depth_by_queue) <= (
            max by (cell, tenant, queue) (queen_dlq_depth_by_queue offset 15m)
            or max by (cell, tenant, queue) (last_over_time(queen_dlq_depth_by_queue[10m] offset 15m))
          )
          unless on (cell, tenant) (
            sum by (cell, tenant) (queen_dlq_depth_by_queue) <= sum by (cell, tenant) (queen_dlq_depth_by_queue offset 15m)
            and on (cell, tenant) queen_dlq_depth_by_queue{queue=""} offset 15m
          )
          unless on (tenant) queencell_cluster_muted
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Queue {{ $labels.queue }} has new dead letters, {{ $value }} in all"

      - alert: QueenCellQuotaNear
        expr: >-
          max by (cell, cluster, limit) (queencell_proxy_quota_used_ratio) > 0.8
          unless on (cell, cluster) queencell_cluster_muted
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has used {{ $value | humanizePercentage }} of {{ $labels.limit }}"

      - alert: QueenCellSpoolInUse
        expr: queen_file_buffer_pending > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} pushed messages wait in the spool of {{ $labels.instance }}"

      - alert: QueenCellSpoolFailed
        expr: queen_file_buffer_failed > 0
        labels: {severity: critical}
        annotations:
          summary: "Accepted messages were not stored: {{ $value }} files in failed/ of the spool of {{ $labels.instance }}"

      - alert: QueenCellCursorFault
        expr: increase(queencell_cursor_faults_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The broker at {{ $labels.instance }} has stored a position of a consumer group that no rule explains"

      - alert: QueenCellTenantUnloadable
        expr: queencell_unloadable_tenants > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The broker at {{ $labels.instance }} can't load {{ $value }} tenants, and refuses their requests"

      - alert: QueenCellDiskFull
        expr: queencell_database_disk_marks > 0
        labels: {severity: critical}
        annotations:
          summary: "The database's disk of {{ $labels.instance }} has passed watermark {{ $value }}, and tenants are refused"

      - alert: QueenCellDeletionLate
        expr: max by (cell) (queencell_tenant_deletion_age_seconds) > 12 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A tenant that was deleted {{ $value | humanizeDuration }} ago still has rows; vm-cell.sh status shows why"

      # Before a cell's first backup, the age is that of its oldest real tenant. A daily backup gets two hours to finish.
      - alert: QueenCellBackupLate
        expr: max by (cell, of_cell) (queencell_backup_age_seconds) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cell {{ $labels.of_cell }} has had no backup for {{ $value | humanizeDuration }}"

      - alert: QueenCellDiskLow
        expr: >
          queencell_database_disk_free_bytes / queencell_database_disk_size_bytes < 0.15
          or queencell_disk_free_bytes / queencell_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free"

      - alert: QueenCellMemoryFull
        expr: increase(queencell_share_refusals_total{resource="ledger"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The memory of {{ $labels.instance }} is full, and new queues, groups and partitions are refused"

      - alert: QueenCellLoadRefused
        expr: increase(queencell_share_refusals_total{resource="loads"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Busy tenants fill the memory of {{ $labels.instance }}, and requests of large tenants are refused"

      - alert: QueenCellHeapFull
        expr: queencell_budget_used{budget="heap_bytes"} / queencell_budget_capacity > 0.9
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The heap of {{ $labels.job }} at {{ $labels.instance }} is {{ $value | humanizePercentage }} full after garbage collection"

      # A budget of requests under way is empty in one scrape and full in the next, so its mean decides.
      - alert: QueenCellBudgetNear
        expr: >-
          avg_over_time(queencell_budget_used{budget!="heap_bytes"}[5m])
          / (queencell_budget_capacity > 0) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its {{ $labels.budget }}"

      # Several brokers, or several proxies, tell of the same database.
      - alert: QueenCellClocksDiffer
        expr: abs(queencell_clock_offset_seconds{clock="database"}) > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clocks of PostgreSQL and of the broker at {{ $labels.instance }} differ by {{ $value | humanizeDuration }}"

      - alert: QueenCellClockStepped
        expr: >-
          max by (cell) (max_over_time(queencell_clock_offset_seconds{clock="broker"}[1h]))
            - min by (cell) (min_over_time(queencell_clock_offset_seconds{clock="broker"}[1h])) > 5
        labels: {severity: warning}
        annotations:
          summary: "The broker's wall clock was stepped by {{ $value | humanizeDuration }}"

      - alert: QueenCellSnapshotOld
        expr: max by (cell, database) (queencell_db_oldest_snapshot_age_seconds) > 900
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A transaction or replica has held back the vacuuming of the {{ $labels.database }} database for {{ $value | humanizeDuration }}"

      - alert: QueenCellSlotBehind
        expr: >-
          max by (cell, database) (queencell_db_replication_slot_age_seconds) > 3600
          or max by (cell, database) (queencell_db_replication_slot_wal_bytes) > 512 * 2^20
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A replication slot of the {{ $labels.database }} database has no consumer, or retains too much WAL"

      # WAL that a cell has deleted unarchived counts as waiting, until the next base backup.
      - alert: QueenCellArchivingFails
        expr: max by (cell, database) (queencell_db_wal_archive_age_seconds) > 60
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "WAL of the {{ $labels.database }} database has waited for the archiver for {{ $value | humanizeDuration }}"

      - alert: QueenCellTransactionIdsOld
        expr: max by (cell, database) (queencell_db_transaction_id_age) > 5e8
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The server of the {{ $labels.database }} database has transaction ids of age {{ $value | humanize }}, and stops writing at 2.1G"

      - alert: QueenCellNoOwner
        expr: max by (cell) (queencell_owner) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No broker owns the database of cell {{ $labels.cell }}"

      - alert: QueenCellTenantStateAway
        expr: queencell_proxy_change_feed_connected == 0 or queencell_proxy_state_failing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The proxy at {{ $labels.instance }} gets no response from the tenant-state service"

      - alert: QueenCellMailFailing
        expr: max by (cell) (queencell_mail_consecutive_failures) >= 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last {{ $value }} attempts to send mail have failed; tools/tenant.sh mail shows the error"

      - alert: QueenCellCertificateExpiring
        expr: >-
          queencell_proxy_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400 > 0
          unless queencell_proxy_tls_certificate_expiry_timestamp_seconds - time()
          > (queencell_proxy_tls_certificate_expiry_timestamp_seconds - queencell_proxy_tls_certificate_start_timestamp_seconds) / 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"

      - alert: QueenCellCertificateExpired
        expr: queencell_proxy_tls_certificate_expiry_timestamp_seconds <= time()
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} has expired"

      - alert: QueenCellDown
        expr: up{job=~"queencell-.+"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} does not respond"
