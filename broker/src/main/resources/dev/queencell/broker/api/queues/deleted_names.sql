-- name: remember
-- Counts the tenant's rows by the primary key; only the journal adds rows.
INSERT INTO queen.deleted_queue_names (tenant, name)
SELECT asked.tenant, asked.name FROM (VALUES (?::uuid, ?::text)) asked (tenant, name)
WHERE (SELECT count(*) FROM queen.deleted_queue_names d WHERE d.tenant = asked.tenant) < ?
ON CONFLICT (tenant, name) DO UPDATE SET deleted_at = now();

-- name: may_hold
-- Reads the tenant's rows by the primary key. A full list may lack any name.
SELECT count(*) FILTER (WHERE name = ?) > 0 OR count(*) >= ? FROM queen.deleted_queue_names WHERE tenant = ?;
