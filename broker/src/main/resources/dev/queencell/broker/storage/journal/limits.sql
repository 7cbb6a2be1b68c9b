-- name: put
-- By primary key; only the journal writes the table.
INSERT INTO queen.tenant_limits (tenant, limits) VALUES (?, ?::jsonb)
ON CONFLICT (tenant) DO UPDATE SET limits = excluded.limits;
