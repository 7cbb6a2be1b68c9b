-- name: put
-- By primary key; only the journal writes the table.
INSERT INTO queen.tenant_limits (tenant, limits) VALUES (?, ?::jsonb)
ON CONFLICT (tenant) DO UPDATE SET limits = excluded.limits;

-- name: delete
-- By primary key.
DELETE FROM queen.tenant_limits WHERE tenant = ?;
