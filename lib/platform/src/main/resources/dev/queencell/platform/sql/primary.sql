-- Every role may run these statements, except archive_backlog.

-- name: set_up
-- Whatever the defaults of server and role are: commits wait for the disk and the synchronous standby, the
-- warning of a cancelled wait arrives, and the session of a vanished client ends with its locks.
SELECT set_config('statement_timeout', ?, false),
       set_config('synchronous_commit', 'on', false),
       set_config('client_min_messages', 'warning', false),
       set_config('tcp_keepalives_idle', ?::text, false),
       set_config('tcp_keepalives_interval', ?::text, false),
       set_config('tcp_keepalives_count', ?::text, false)

-- name: identifier
SELECT system_identifier FROM pg_control_system()

-- name: timeline
-- From the name of the WAL file: the control file learns of a promotion only with the next checkpoint.
SELECT ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint

-- name: replication
-- An ordinary role sees the rows of pg_stat_replication, but not their sync_state.
SELECT current_setting('transaction_read_only')::boolean,
       current_setting('synchronous_standby_names') <> '',
       (SELECT count(*) FROM pg_stat_replication WHERE application_name <> 'pg_basebackup'),
  (extract(epoch FROM clock_timestamp()) * 1000)::bigint

-- name: allow_idling
-- For work without a time limit. A migration, for one, holds its lock in an idle transaction of a second session.
SELECT set_config('idle_in_transaction_session_timeout', '0', false)

-- name: ages
-- Reads the server's memory and pg_database, and waits for no table of the cell. Each row has a kind; an identity that
-- stays the same while the thing ages, or null; a name for people; an amount, of transactions or of a slot's bytes;
-- and its age in seconds, or null where this role is not told.
-- A transaction of another database counts only when it has an id, and a vacuum never holds rows back.
SELECT 'snapshot', format('session %s %s', a.pid, l.virtualxid),
       format('process %s of %s (%s)', a.pid, a.usename, coalesce(nullif(a.application_name, ''), 'no name')),
       greatest(age(a.backend_xmin), age(a.backend_xid))::bigint,
       extract(epoch FROM clock_timestamp() - a.xact_start)::bigint
FROM pg_stat_activity a
JOIN pg_locks l ON l.pid = a.pid AND l.virtualxid = l.virtualtransaction
WHERE a.pid <> pg_backend_pid()
  AND (a.datname = current_database() OR a.backend_xid IS NOT NULL)
  AND a.pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
UNION ALL
SELECT 'snapshot', NULL, format('prepared transaction %L', gid), age(transaction),
       extract(epoch FROM clock_timestamp() - prepared)::bigint
FROM pg_prepared_xacts
UNION ALL
SELECT 'snapshot', format('replica %s %s', pid, backend_xmin), format('replica %s (process %s)', application_name, pid),
       age(backend_xmin), NULL
FROM pg_stat_replication WHERE age(backend_xmin) > 0
UNION ALL
SELECT 'snapshot', format('slot %s %s', slot_name, xmin), format('replication slot %s', slot_name), age(xmin), NULL
FROM pg_replication_slots WHERE age(xmin) > 0
UNION ALL
-- PostgreSQL 16 has no column inactive_since.
SELECT 'slot', CASE WHEN NOT active THEN format('idle slot %s %s', slot_name, restart_lsn) END, slot_name::text,
       (pg_current_wal_lsn() - restart_lsn)::bigint,
       extract(epoch FROM clock_timestamp() - (to_jsonb(s) ->> 'inactive_since')::timestamptz)::bigint
FROM pg_replication_slots s
UNION ALL
SELECT 'ids', NULL, '', max(greatest(age(datfrozenxid), mxid_age(datminmxid))), NULL
FROM pg_database
UNION ALL
SELECT 'archive_failure', 'archive ' || last_failed_wal, last_failed_wal, 0, NULL
FROM pg_stat_archiver
WHERE current_setting('archive_mode') <> 'off' AND last_failed_time > coalesce(last_archived_time, '-infinity')
UNION ALL
SELECT 'archive_readable', NULL, '', 0, NULL
WHERE current_setting('archive_mode') <> 'off' AND has_function_privilege('pg_ls_archive_statusdir()', 'EXECUTE')

-- name: archive_backlog
-- A row like those of `ages`. pg_stat_archiver records no failure for a command that hangs, is missing or is killed.
-- Lists pg_wal/archive_status, which needs the role pg_monitor: run it only after a row 'archive_readable'.
SELECT 'archive_backlog', NULL, '', count(*), extract(epoch FROM clock_timestamp() - min(modification))::bigint
FROM pg_ls_archive_statusdir()
WHERE name LIKE '%.ready'

-- name: confirm
-- Only a commit that wrote WAL waits for the standby. A shared row lock writes WAL, leaves no dead row, and
-- holds nobody up while the commit waits.
SELECT FROM %s.flyway_schema_history LIMIT 1 FOR KEY SHARE
