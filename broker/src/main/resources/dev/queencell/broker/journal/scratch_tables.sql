-- Empty copies of the tables that pushes, pops and acknowledgements write. A read-only session can write
-- temporary tables and no others.
SET synchronous_commit = off;
CREATE TEMP TABLE queues (LIKE queen.queues INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE partitions (LIKE queen.partitions INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE paged_queues (LIKE queen.paged_queues INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE groups (LIKE queen.groups INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE segments (LIKE queen.segments INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE transaction_hashes (LIKE queen.transaction_hashes INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE cursors (LIKE queen.cursors INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE cursor_log (LIKE queen.cursor_log INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE open_messages (LIKE queen.open_messages INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE clock (LIKE queen.clock INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE checkpoints (LIKE queen.checkpoints INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE queue_minutes (LIKE queen.queue_minutes INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE tenant_limits (LIKE queen.tenant_limits INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE saved_queues (LIKE queen.saved_queues INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE TEMP TABLE cell_minutes (LIKE queen.cell_minutes INCLUDING DEFAULTS INCLUDING INDEXES);
CREATE FUNCTION pg_temp.next_generation(bigint, tid) RETURNS bigint LANGUAGE sql RETURN queen.next_generation($1, $2);
SET default_transaction_read_only = on
