-- name: oldest_tenant
-- A tenant with a trace that has been kept for a number of days (traces_kept_since).
SELECT tenant FROM queen.traces WHERE kept_since < now() - make_interval(days => ?) ORDER BY kept_since LIMIT 1;

-- name: remove
-- Deletes a tenant's traces at the head of traces_kept_since, up to the one that exceeds a number of bytes, with their
-- names (primary keys); returns their stored bytes. Locks the tenant's row of trace_sums, at its very end. That is one
-- row, so that it can't deadlock with the writer.
WITH gone AS (
  DELETE FROM queen.traces
  WHERE id = ANY (ARRAY(
    SELECT id
    FROM (
      SELECT id, sum(octet_length(data)) OVER (ROWS UNBOUNDED PRECEDING) - octet_length(data) AS bytes_before
      FROM (
        SELECT id, data, tenant FROM queen.traces
        WHERE kept_since < now() - make_interval(days => ?4) ORDER BY kept_since LIMIT ?2) head
      WHERE tenant = ?1) counted
    WHERE bytes_before < ?3))
  RETURNING id, names, created_at_micros, queen.trace_bytes(data, transaction_id, event_type, names) AS bytes
), unnamed AS (
  DELETE FROM queen.trace_names
  WHERE ctid = ANY (ARRAY(
    SELECT (SELECT ctid FROM queen.trace_names n
      WHERE (n.tenant, n.name, n.created_at_micros, n.trace_id) = (?1, named.name, g.created_at_micros, g.id))
    FROM gone g, unnest(g.names) AS named (name)))
), uncounted AS (
  UPDATE queen.trace_sums SET bytes = bytes - (SELECT coalesce(sum(bytes), 0) FROM gone) WHERE tenant = ?1
)
SELECT coalesce(sum(bytes), 0)::bigint FROM gone;

-- name: forget_sum
-- Primary key.
DELETE FROM queen.trace_sums WHERE tenant = ? AND bytes = 0;
