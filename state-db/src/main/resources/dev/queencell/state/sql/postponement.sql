-- name: idle_tenants
-- Locks all tenants. A reopening counts as activity, which also ends a warning.
UPDATE queen_proxy.tenants SET reopened_at = now();

-- name: accounts_without_role
-- users_role_lost
UPDATE queen_proxy.users SET role_lost_at = now() WHERE role_lost_at IS NOT NULL;

-- name: closed_tenants
-- tenants_deletion. Runs after idle_tenants, which has locked them.
SELECT id AS tenant_id, slug, name, status FROM queen_proxy.tenants
WHERE deletion_at IS NOT NULL AND status = 'suspended'
ORDER BY deletion_at;
