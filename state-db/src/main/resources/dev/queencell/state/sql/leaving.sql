-- name: may_close
-- clusters_tenant and users_tenant. The person is admin of every cluster, and no operator's account would go.
SELECT NOT EXISTS (
  SELECT id FROM queen_proxy.clusters WHERE tenant_id = ?1
  EXCEPT
  SELECT cluster_id FROM queen_proxy.cluster_roles WHERE user_id = ?2 AND role = 'admin'
) AND EXISTS (SELECT FROM queen_proxy.clusters WHERE tenant_id = ?1)
  AND NOT EXISTS (SELECT FROM queen_proxy.users WHERE tenant_id = ?1 AND is_operator);

-- name: close
UPDATE queen_proxy.tenants SET closed = true WHERE id = ?;

-- name: lock_closed
SELECT slug FROM queen_proxy.tenants WHERE id = ? AND closed FOR UPDATE;
