rule_files: [../../docs/monitoring/alerts.yml]
tests:
  # One rejected recipient, and later an outage of the SMTP server.
  - interval: 1m
    input_series:
      - {series: 'queencell_mail_consecutive_failures{cell="c",instance="a"}', values: "1+0x19 4+0x9 0+0x9"}
    alert_rule_test:
      - {eval_time: 19m, alertname: QueenCellMailFailing, exp_alerts: []}
      - eval_time: 28m
        alertname: QueenCellMailFailing
        exp_alerts:
          - exp_labels: {severity: warning, cell: c}
            exp_annotations: {summary: "The last 4 attempts to send mail have failed; tools/tenant.sh mail shows the error"}
      - {eval_time: 32m, alertname: QueenCellMailFailing, exp_alerts: []}

  # A nightly backup that is missed, and taken three hours late.
  - interval: 1m
    input_series:
      - {series: 'queencell_backup_age_seconds{cell="c",instance="a",of_cell="c"}', values: "0+60x1620 0+60x9"}
    alert_rule_test:
      - {eval_time: 25h, alertname: QueenCellBackupLate, exp_alerts: []}
      - eval_time: 27h
        alertname: QueenCellBackupLate
        exp_alerts:
          - exp_labels: {severity: warning, cell: c, of_cell: c}
            exp_annotations: {summary: "Cell c has had no backup for 1d 3h 0m 0s"}
      - {eval_time: 1625m, alertname: QueenCellBackupLate, exp_alerts: []}

  # A restored cluster with dead letters and without consumers, which is unblocked after 20 minutes.
  - interval: 1m
    input_series:
      - {series: 'queencell_cluster_muted{cell="c",instance="p",cluster="copy",tenant="t"}', values: "1+0x19 stale"}
      - {series: 'queencell_group_oldest_age_seconds{cell="c",tenant="t",queue="q",group="g"}', values: "600+60x30"}
      - {series: 'queencell_group_idle_seconds{cell="c",tenant="t",queue="q",group="g"}', values: "600+60x30"}
      - {series: 'queencell_group_paused{cell="c",tenant="t",queue="q",group="g"}', values: "0+0x30"}
      - {series: 'queen_dlq_depth_by_queue{cell="c",tenant="t",queue="q"}', values: "7+0x30"}
      - {series: 'queencell_proxy_quota_used_ratio{cell="c",cluster="copy",limit="max_queues"}', values: "1+0x30"}
    alert_rule_test:
      - {eval_time: 10m, alertname: QueenCellConsumerDead, exp_alerts: []}
      - {eval_time: 10m, alertname: QueenCellDeadLetters, exp_alerts: []}
      - {eval_time: 10m, alertname: QueenCellQuotaNear, exp_alerts: []}
      - eval_time: 25m
        alertname: QueenCellConsumerDead
        exp_alerts:
          - exp_labels: {severity: critical, cell: c, tenant: t, queue: q, group: g}
            exp_annotations: {summary: "Group g of queue q has due messages and no active consumer"}

  # A deletion that is stuck for 14 hours.
  - interval: 1m
    input_series:
      - {series: 'queencell_tenant_deletion_age_seconds{cell="c",instance="a"}', values: "0+60x840 0+0x9"}
    alert_rule_test:
      - {eval_time: 11h, alertname: QueenCellDeletionLate, exp_alerts: []}
      - eval_time: 13h
        alertname: QueenCellDeletionLate
        exp_alerts:
          - exp_labels: {severity: warning, cell: c}
            exp_annotations: {summary: "A tenant that was deleted 13h 0m 0s ago still has rows; vm-cell.sh status shows why"}
      - {eval_time: 845m, alertname: QueenCellDeletionLate, exp_alerts: []}

  # A take-over with three minutes without an owner, and later one new dead letter.
  - interval: 1m
    input_series:
      - {series: 'queen_dlq_depth_by_queue{cell="c",instance="a",tenant="t",queue="q"}', values: "7+0x29 stale"}
      - {series: 'queen_dlq_depth_by_queue{cell="c",instance="b",tenant="t",queue="q"}', values: "_x33 7+0x26 8+0x9"}
    alert_rule_test:
      - {eval_time: 36m, alertname: QueenCellDeadLetters, exp_alerts: []}
      - {eval_time: 47m, alertname: QueenCellDeadLetters, exp_alerts: []}
      - eval_time: 65m
        alertname: QueenCellDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, cell: c, tenant: t, queue: q}
            exp_annotations: {summary: "Queue q has new dead letters, 8 in all"}

  # Two tenants leave memory and come back, the second with a new dead letter. A third can't be loaded for a while.
  - interval: 1m
    input_series:
      - {series: 'queen_dlq_depth_by_queue{cell="c",tenant="t",queue="deep"}', values: "7+0x70"}
      - {series: 'queen_dlq_depth_by_queue{cell="c",tenant="t",queue="q"}', values: "2+0x19 stale _x39 2+0x10"}
      - {series: 'queen_dlq_depth_by_queue{cell="c",tenant="t"}', values: "_x20 2+0x39 stale"}
      - {series: 'queen_dlq_depth_by_queue{cell="c",tenant="u",queue="deep"}', values: "7+0x70"}
      - {series: 'queen_dlq_depth_by_queue{cell="c",tenant="u",queue="q"}', values: "2+0x19 stale _x39 3+0x10"}
      - {series: 'queen_dlq_depth_by_queue{cell="c",tenant="u"}', values: "_x20 2+0x39 stale"}
      - {series: 'queencell_share_refusals_total{instance="a",resource="loads"}', values: "0+0x22 3+0x47"}
      - {series: 'queencell_unloadable_tenants{instance="a"}', values: "0+0x19 1+0x9 0+0x40"}
    alert_rule_test:
      - {eval_time: 25m, alertname: QueenCellDeadLetters, exp_alerts: []}
      - eval_time: 65m
        alertname: QueenCellDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, cell: c, tenant: u, queue: q}
            exp_annotations: {summary: "Queue q has new dead letters, 3 in all"}
      - eval_time: 25m
        alertname: QueenCellTenantUnloadable
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "The broker at a can't load 1 tenants, and refuses their requests"}
      - {eval_time: 35m, alertname: QueenCellTenantUnloadable, exp_alerts: []}
      - eval_time: 25m
        alertname: QueenCellLoadRefused
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, resource: loads}
            exp_annotations: {summary: "Busy tenants fill the memory of a, and requests of large tenants are refused"}
      - {eval_time: 35m, alertname: QueenCellLoadRefused, exp_alerts: []}

  - interval: 1m
    input_series:
      - {series: 'queencell_proxy_change_feed_connected{instance="a"}', values: "1 0 0 0"}
      - {series: 'queencell_proxy_change_feed_connected{instance="b"}', values: "1 1 1 1"}
      - {series: 'queencell_proxy_state_failing{instance="b"}', values: "0 1 1 1"}
    alert_rule_test:
      - {eval_time: 0m, alertname: QueenCellTenantStateAway, exp_alerts: []}
      - eval_time: 3m
        alertname: QueenCellTenantStateAway
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "The proxy at a gets no response from the tenant-state service"}
          - exp_labels: {severity: critical, instance: b}
            exp_annotations: {summary: "The proxy at b gets no response from the tenant-state service"}

  # Certificates that end after 20 minutes, a year and six days. The first and the last live six days.
  - interval: 1m
    input_series:
      - {series: 'queencell_proxy_tls_certificate_expiry_timestamp_seconds{instance="a"}', values: "1200+0x30"}
      - {series: 'queencell_proxy_tls_certificate_expiry_timestamp_seconds{instance="b"}', values: "31536000+0x30"}
      - {series: 'queencell_proxy_tls_certificate_expiry_timestamp_seconds{instance="c"}', values: "518400+0x30"}
      - {series: 'queencell_proxy_tls_certificate_start_timestamp_seconds{instance="a"}', values: "-517200+0x30"}
      - {series: 'queencell_proxy_tls_certificate_start_timestamp_seconds{instance="c"}', values: "0+0x30"}
    alert_rule_test:
      - eval_time: 10m
        alertname: QueenCellCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "The certificate of a expires in 10m 0s"}
      - {eval_time: 10m, alertname: QueenCellCertificateExpired, exp_alerts: []}
      - eval_time: 25m
        alertname: QueenCellCertificateExpired
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "The certificate of a has expired"}

  # Two brokers see one forgotten transaction. The tenant state has a stuck slot and old transaction ids.
  - interval: 1m
    input_series:
      - {series: 'queencell_db_oldest_snapshot_age_seconds{cell="c",database="messages",instance="a"}', values: "0+60x20 0+0x60"}
      - {series: 'queencell_db_oldest_snapshot_age_seconds{cell="c",database="messages",instance="b"}', values: "0+60x20 0+0x60"}
      - {series: 'queencell_db_replication_slot_age_seconds{cell="c",database="messages"}', values: "0+60x80"}
      - {series: 'queencell_db_replication_slot_age_seconds{cell="c",database="state"}', values: "0+0x80"}
      - {series: 'queencell_db_replication_slot_wal_bytes{cell="c",database="state"}', values: "0+30000000x80"}
      - {series: 'queencell_db_transaction_id_age{cell="c",database="messages"}', values: "210000000+0x80"}
      - {series: 'queencell_db_transaction_id_age{cell="c",database="state"}', values: "600000000+0x80"}
    alert_rule_test:
      - {eval_time: 14m, alertname: QueenCellSnapshotOld, exp_alerts: []}
      - eval_time: 20m
        alertname: QueenCellSnapshotOld
        exp_alerts:
          - exp_labels: {severity: warning, cell: c, database: messages}
            exp_annotations: {summary: "A transaction or replica has held back the vacuuming of the messages database for 20m 0s"}
      - {eval_time: 22m, alertname: QueenCellSnapshotOld, exp_alerts: []}
      - {eval_time: 15m, alertname: QueenCellSlotBehind, exp_alerts: []}
      - eval_time: 70m
        alertname: QueenCellSlotBehind
        exp_alerts:
          - exp_labels: {severity: warning, cell: c, database: messages}
            exp_annotations: {summary: "A replication slot of the messages database has no consumer, or retains too much WAL"}
          - exp_labels: {severity: warning, cell: c, database: state}
            exp_annotations: {summary: "A replication slot of the state database has no consumer, or retains too much WAL"}
      - eval_time: 10m
        alertname: QueenCellTransactionIdsOld
        exp_alerts:
          - exp_labels: {severity: critical, cell: c, database: state}
            exp_annotations: {summary: "The server of the state database has transaction ids of age 600M, and stops writing at 2.1G"}

  - interval: 1m
    input_series:
      - {series: 'queen_file_buffer_failed{instance="a"}', values: "0 3 3 0 0"}
    alert_rule_test:
      - eval_time: 2m
        alertname: QueenCellSpoolFailed
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "Accepted messages were not stored: 3 files in failed/ of the spool of a"}
      - {eval_time: 4m, alertname: QueenCellSpoolFailed, exp_alerts: []}

  # The archiver of the messages fails for ten minutes. That of the tenant state keeps up.
  - interval: 1m
    input_series:
      - {series: 'queencell_db_wal_archive_age_seconds{cell="c",database="messages"}', values: "0+60x10 0+0x5"}
      - {series: 'queencell_db_wal_archive_age_seconds{cell="c",database="state"}', values: "2+0x15"}
    alert_rule_test:
      - {eval_time: 5m, alertname: QueenCellArchivingFails, exp_alerts: []}
      - eval_time: 10m
        alertname: QueenCellArchivingFails
        exp_alerts:
          - exp_labels: {severity: critical, cell: c, database: messages}
            exp_annotations: {summary: "WAL of the messages database has waited for the archiver for 10m 0s"}
      - {eval_time: 12m, alertname: QueenCellArchivingFails, exp_alerts: []}

  # The database of a fills its stated size beside an empty spool. The size of the database of b is unknown.
  - interval: 1m
    input_series:
      - {series: 'queencell_database_disk_size_bytes{instance="a"}', values: "100+0x20"}
      - {series: 'queencell_database_disk_free_bytes{instance="a"}', values: "14+0x9 5+0x10"}
      - {series: 'queencell_database_disk_marks{instance="a"}', values: "0+0x9 1+0x10"}
      - {series: 'queencell_database_disk_size_bytes{instance="b"}', values: "0+0x20"}
      - {series: 'queencell_database_disk_free_bytes{instance="b"}', values: "0+0x20"}
    alert_rule_test:
      - {eval_time: 8m, alertname: QueenCellDiskFull, exp_alerts: []}
      - eval_time: 8m
        alertname: QueenCellDiskLow
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "The disk of a has 14% free"}
      - eval_time: 11m
        alertname: QueenCellDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "The database's disk of a has passed watermark 1, and tenants are refused"}

  # A broker refuses new partitions for two minutes, and lists all the time.
  - interval: 1m
    input_series:
      - {series: 'queencell_share_refusals_total{instance="a",resource="ledger"}', values: "0+0x9 5 9+0x10"}
      - {series: 'queencell_share_refusals_total{instance="a",resource="listings"}', values: "0+1x21"}
    alert_rule_test:
      - {eval_time: 8m, alertname: QueenCellMemoryFull, exp_alerts: []}
      - eval_time: 11m
        alertname: QueenCellMemoryFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, resource: ledger}
            exp_annotations: {summary: "The memory of a is full, and new queues, groups and partitions are refused"}
      - {eval_time: 18m, alertname: QueenCellMemoryFull, exp_alerts: []}

  # The consumers of a free and of a paying tenant die, while more and more groups become dormant.
  - interval: 1m
    input_series:
      - {series: 'queencell_group_oldest_age_seconds{group="g",plan="free",queue="q",tenant="a"}', values: "0+60x30"}
      - {series: 'queencell_group_idle_seconds{group="g",plan="free",queue="q",tenant="a"}', values: "0+60x30"}
      - {series: 'queencell_group_paused{group="g",plan="free",queue="q",tenant="a"}', values: "0+0x30"}
      - {series: 'queencell_group_oldest_age_seconds{group="g",plan="pro",queue="q",tenant="b"}', values: "0+60x30"}
      - {series: 'queencell_group_idle_seconds{group="g",plan="pro",queue="q",tenant="b"}', values: "0+60x30"}
      - {series: 'queencell_group_paused{group="g",plan="pro",queue="q",tenant="b"}', values: "0+0x30"}
      - {series: 'queencell_group_backlog_messages{group="dormant",queue="dormant",tenant="dormant"}', values: "5000+100x30"}
    alert_rule_test:
      - eval_time: 10m
        alertname: QueenCellConsumerDead
        exp_alerts:
          - exp_labels: {severity: warning, group: g, plan: free, queue: q, tenant: a}
            exp_annotations: {summary: "Group g of queue q has due messages and no active consumer"}
          - exp_labels: {severity: critical, group: g, plan: pro, queue: q, tenant: b}
            exp_annotations: {summary: "Group g of queue q has due messages and no active consumer"}
      - {eval_time: 30m, alertname: QueenCellBacklogGrowing, exp_alerts: []}

  # A heap that fills, a budget that is full in all but a few scrapes, one with a short peak, and one of a former owner.
  - interval: 1m
    input_series:
      - {series: 'queencell_budget_used{budget="heap_bytes",job="broker",instance="a"}', values: "85+0x9 95+0x20"}
      - {series: 'queencell_budget_capacity{budget="heap_bytes",job="broker",instance="a"}', values: "100+0x30"}
      - {series: 'queencell_budget_used{budget="parked_pops",job="proxy",instance="b"}', values: "100+0x7 50 100+0x20"}
      - {series: 'queencell_budget_capacity{budget="parked_pops",job="proxy",instance="b"}', values: "100+0x30"}
      - {series: 'queencell_budget_used{budget="body_bytes",job="proxy",instance="b"}', values: "0+0x13 100+0x3"}
      - {series: 'queencell_budget_capacity{budget="body_bytes",job="proxy",instance="b"}', values: "100+0x30"}
      - {series: 'queencell_budget_used{budget="open_messages",job="broker",instance="a"}', values: "5+0x30"}
      - {series: 'queencell_budget_capacity{budget="open_messages",job="broker",instance="a"}', values: "0+0x30"}
    alert_rule_test:
      - {eval_time: 9m, alertname: QueenCellHeapFull, exp_alerts: []}
      - eval_time: 20m
        alertname: QueenCellHeapFull
        exp_alerts:
          - exp_labels: {severity: critical, budget: heap_bytes, job: broker, instance: a}
            exp_annotations: {summary: "The heap of broker at a is 95% full after garbage collection"}
      - eval_time: 16m
        alertname: QueenCellBudgetNear
        exp_alerts:
          - exp_labels: {severity: warning, budget: parked_pops, job: proxy, instance: b}
            exp_annotations: {summary: "proxy at b uses 100% of its parked_pops"}

  # A broker whose wall clock is set two hours forward in the tenth minute, and a standby.
  - interval: 1m
    input_series:
      - {series: 'queencell_clock_offset_seconds{clock="broker",instance="a"}', values: "NaN 0+0x8 -7200+0x80"}
      - {series: 'queencell_clock_offset_seconds{clock="broker",instance="b"}', values: "NaN+0x90"}
      - {series: 'queencell_clock_offset_seconds{clock="database",instance="a"}', values: "1+0x9 -7200+0x80"}
    alert_rule_test:
      - {eval_time: 9m, alertname: QueenCellClockStepped, exp_alerts: []}
      - {eval_time: 9m, alertname: QueenCellClocksDiffer, exp_alerts: []}
      - eval_time: 12m
        alertname: QueenCellClockStepped
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The broker's wall clock was stepped by 2h 0m 0s"}
      - eval_time: 12m
        alertname: QueenCellClocksDiffer
        exp_alerts:
          - exp_labels: {severity: warning, clock: database, instance: a}
            exp_annotations: {summary: "The clocks of PostgreSQL and of the broker at a differ by 2h 0m 0s"}
      - {eval_time: 80m, alertname: QueenCellClockStepped, exp_alerts: []}

  # A broker whose check of cursors finds one fault, in the fifth minute.
  - interval: 1m
    input_series:
      - {series: 'queencell_cursor_faults_total{instance="a"}', values: "0+0x4 1+0x80"}
    alert_rule_test:
      - {eval_time: 4m, alertname: QueenCellCursorFault, exp_alerts: []}
      - eval_time: 6m
        alertname: QueenCellCursorFault
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "The broker at a has stored a position of a consumer group that no rule explains"}
      - {eval_time: 70m, alertname: QueenCellCursorFault, exp_alerts: []}
