-- name: reserve_fill
-- A temporary table writes no WAL, is in no dump, and goes with its session, also in a crash. At this fill factor each
-- row takes a page. One transaction, so a failure leaves no file.
SET temp_tablespaces = '';
SET temp_buffers = '800kB';
CREATE TEMPORARY TABLE disk_reserve WITH (fillfactor = 10) AS
SELECT repeat(' ', 500)::char(500) AS filler FROM generate_series(1, %d);

-- name: reserve_age
SELECT age(relfrozenxid) FROM pg_class WHERE oid = 'pg_temp.disk_reserve'::regclass;

-- name: reserve_freeze
-- Autovacuum can't reach a temporary table, whose transaction ids would hold back those of the whole database.
VACUUM (FREEZE) pg_temp.disk_reserve;

-- name: reserve_drop
-- Unlike TRUNCATE, this needs no new row in the catalog.
DROP TABLE pg_temp.disk_reserve;

-- name: database_bytes
SELECT pg_database_size(current_database());

-- name: wal_since_checkpoint
-- No row for a role that may not ask for a checkpoint.
SELECT (pg_current_wal_lsn() - redo_lsn)::bigint FROM pg_control_checkpoint() WHERE pg_has_role('pg_checkpoint', 'USAGE');

-- name: checkpoint
CHECKPOINT;

-- name: read_usage
-- The table's one row.
SELECT unnest(tenants) AS tenant, unnest(bytes) AS bytes FROM queen.disk_usage;

-- name: write_usage
-- The same row. It holds estimates, so the commit waits for no disk and no standby.
INSERT INTO queen.disk_usage (tenants, bytes)
SELECT ?::uuid[], ?::bigint[] FROM set_config('synchronous_commit', 'off', true)
ON CONFLICT (id) DO UPDATE SET tenants = excluded.tenants, bytes = excluded.bytes;
