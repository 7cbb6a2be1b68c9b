-- name: list
-- cluster_roles_cluster
SELECT u.id AS user_id, u.email, r.role, u.verified_by, u.password_hash IS NOT NULL AS has_password,
       ARRAY(SELECT email FROM queen_proxy.users WHERE id = ANY (u.link_seen_by) AND NOT is_operator ORDER BY email) AS link_seen_by
FROM queen_proxy.cluster_roles r
JOIN queen_proxy.users u ON u.id = r.user_id
WHERE r.cluster_id = ?
ORDER BY u.email
LIMIT ?;

-- name: role_for_update
SELECT role FROM queen_proxy.cluster_roles WHERE user_id = ? AND cluster_id = ? FOR UPDATE;

-- name: has_admin
-- cluster_roles_cluster; the cluster's row is held, so that two can't leave at once.
SELECT EXISTS (SELECT FROM queen_proxy.cluster_roles WHERE cluster_id = ? AND role = 'admin');

-- name: managed_clusters
-- clusters_tenant and cluster_roles_cluster, then primary keys. The tenant's clusters that have an admin with a password.
SELECT DISTINCT cluster_id FROM queen_proxy.cluster_roles r
WHERE cluster_id = ANY (ARRAY(SELECT id FROM queen_proxy.clusters WHERE tenant_id = ?)) AND role = 'admin'
  AND (SELECT password_hash IS NOT NULL FROM queen_proxy.users WHERE id = r.user_id);

-- name: remove
DELETE FROM queen_proxy.cluster_roles WHERE user_id = ? AND cluster_id = ?;

-- name: note_lost_role
UPDATE queen_proxy.users SET was_removed = true, role_lost_at = CASE WHEN made_by_link THEN now() END WHERE id = ?;

-- name: was_removed
SELECT was_removed FROM queen_proxy.users WHERE id = ?;

-- name: of_tenant
-- users_tenant, clusters_tenant and cluster_roles_cluster, then primary keys.
SELECT id AS user_id, email, is_operator AS operator,
       (SELECT coalesce(jsonb_object_agg(c.slug, r.role), '{}')
        FROM queen_proxy.cluster_roles r JOIN queen_proxy.clusters c ON c.id = r.cluster_id
        WHERE r.user_id = u.id AND c.tenant_id = ?1) AS roles,
       verified_by, sign_ins -> 0 ->> 'at' AS last_sign_in_at,
       ARRAY(SELECT email FROM queen_proxy.users WHERE id = ANY (u.link_seen_by) ORDER BY email) AS link_seen_by,
       coalesce((SELECT confirmed FROM queen_proxy.second_factors WHERE user_id = u.id), false) AS second_factor
FROM queen_proxy.users u
WHERE id = ANY (ARRAY(
  SELECT id FROM queen_proxy.users WHERE tenant_id = ?1
  UNION
  SELECT user_id FROM queen_proxy.cluster_roles
  WHERE cluster_id = ANY (ARRAY(SELECT id FROM queen_proxy.clusters WHERE tenant_id = ?1))))
ORDER BY email
LIMIT ?2;

-- name: set_operator
UPDATE queen_proxy.users SET is_operator = ? WHERE id = ?;
