-- name: oldest
-- A bounded number from the beginning of tenant_reclaims_age.
SELECT tenant, revision FROM queen.tenant_reclaims ORDER BY deleted_at LIMIT ?;

-- name: age
SELECT coalesce(extract(epoch FROM now() - min(deleted_at)), 0)::bigint FROM queen.tenant_reclaims;

-- name: failed
-- Only the oldest deletion keeps the error, which holds up all of them.
UPDATE queen.tenant_reclaims SET last_error = left(?, 300)
WHERE tenant = (SELECT tenant FROM queen.tenant_reclaims ORDER BY deleted_at LIMIT 1);

-- name: done
-- Primary key.
DELETE FROM queen.tenant_reclaims r USING unnest(?::uuid[], ?::bigint[]) AS d (tenant, revision)
WHERE r.tenant = d.tenant AND r.revision = d.revision;
