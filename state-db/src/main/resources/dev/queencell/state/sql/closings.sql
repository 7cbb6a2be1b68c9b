-- name: of_tenant
SELECT to_char(closed_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS closed_at, closed_by,
       to_char(deletion_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS deletion_at
FROM queen_proxy.tenants
WHERE id = ? AND deletion_at IS NOT NULL AND status = 'suspended';

-- name: begin
UPDATE queen_proxy.tenants SET closed_at = now(), closed_by = ?, status_before_closing = status WHERE id = ?;

-- name: set_date
UPDATE queen_proxy.tenants SET deletion_at = now() + ?::int * interval '24 hours', closing_mailed = false WHERE id = ?;

-- name: mailed
-- Takes the tenant, and the date that the mail has named.
UPDATE queen_proxy.tenants SET closing_mailed = true
WHERE id = ?::uuid AND date_trunc('second', deletion_at) = ?::timestamptz;

-- name: cancel
UPDATE queen_proxy.tenants SET deletion_at = NULL, closed_at = NULL, closed_by = NULL, reopened_at = now()
WHERE id = ? AND deletion_at IS NOT NULL
RETURNING status_before_closing;

-- name: of_day
-- A day's range of operations_tenant.
SELECT count(*) FROM queen_proxy.operations
WHERE tenant_id = (SELECT ?::uuid) AND at > now() - interval '24 hours' AND action = 'tenant_closed';

-- name: lock_used
-- tenants_deletion, clusters_tenant and api_keys_cluster. A tenant that dormancy has closed, and whose key was used since.
SELECT id AS tenant_id, slug, name, status FROM queen_proxy.tenants t
WHERE deletion_at IS NOT NULL AND status = 'suspended' AND closed_by IS NULL
  AND closed_at < (SELECT max((SELECT max(last_used_at) FROM queen_proxy.api_keys WHERE cluster_id = c.id))
                   FROM queen_proxy.clusters c WHERE c.tenant_id = t.id)
ORDER BY deletion_at LIMIT 1
FOR UPDATE;

-- name: lock_due
-- tenants_deletion
SELECT id AS tenant_id, slug, name, status FROM queen_proxy.tenants
WHERE deletion_at <= now() AND status = 'suspended'
ORDER BY deletion_at LIMIT 1
FOR UPDATE;

-- name: was_mailed
SELECT closing_mailed FROM queen_proxy.tenants WHERE id = ?;

-- name: is_protected
-- users_tenant and clusters_tenant. The tenant has an operator's account, or the given namespace.
SELECT EXISTS (SELECT FROM queen_proxy.users WHERE tenant_id = ?1 AND is_operator)
    OR EXISTS (SELECT FROM queen_proxy.clusters WHERE tenant_id = ?1 AND broker_tenant_uuid = ?2);
