-- name: entry_sums
-- Primary key.
SELECT tenant, kind, sum(entries)::bigint AS entries, sum(bytes)::bigint AS bytes
FROM queen.entry_spaces WHERE tenant = ? GROUP BY tenant, kind;

-- name: trace_bytes
-- Primary key.
SELECT bytes FROM queen.trace_sums WHERE tenant = ?;

-- name: limits
-- Primary key.
SELECT limits::text FROM queen.tenant_limits WHERE tenant = ?;
