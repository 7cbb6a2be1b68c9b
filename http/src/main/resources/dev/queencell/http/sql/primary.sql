-- Every role may run these statements.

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
       (SELECT count(*) FROM pg_stat_replication WHERE application_name <> 'pg_basebackup')

-- name: confirm
-- Only a commit that wrote WAL waits for the standby. A shared row lock writes WAL, leaves no dead row, and
-- holds nobody up while the commit waits.
SELECT FROM %s.flyway_schema_history LIMIT 1 FOR KEY SHARE
