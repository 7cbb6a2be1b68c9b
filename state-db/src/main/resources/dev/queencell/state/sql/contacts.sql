-- name: of_tenant
-- The clusters' primary key or clusters_tenant, then cluster_roles_cluster. Takes a tenant, and a cluster or NULL for all
-- clusters of the tenant. Yields the admins, or all members where there is no admin.
SELECT DISTINCT (SELECT email FROM queen_proxy.users WHERE id = user_id) AS email
FROM (
  SELECT r.user_id, r.role, bool_or(r.role = 'admin') OVER () AS has_admin
  FROM queen_proxy.cluster_roles r
  WHERE r.cluster_id = ANY (
    CASE WHEN ?2::uuid IS NULL THEN ARRAY(SELECT id FROM queen_proxy.clusters WHERE tenant_id = ?1::uuid) ELSE ARRAY[?2::uuid] END)
) AS members
WHERE role = 'admin' OR NOT has_admin
ORDER BY email;

-- name: operators
-- users_operator. The operators' accounts, and the service's contact if it is an address. The first operator's address
-- has no mailbox.
SELECT email FROM queen_proxy.users WHERE is_operator AND email NOT LIKE '%@localhost'
UNION
SELECT lower(contact) FROM queen_proxy.sign_up WHERE contact ~ '^[^@:/[:space:]]+@[^@/[:space:]]+$';

-- name: tenants_of_address
-- Takes the spellings of an address. users_email, then primary keys. An account without a role counts for the tenant
-- that it belongs to.
SELECT DISTINCT coalesce((SELECT tenant_id FROM queen_proxy.clusters WHERE id = r.cluster_id), u.tenant_id)
FROM queen_proxy.users u
LEFT JOIN LATERAL (SELECT cluster_id FROM queen_proxy.cluster_roles WHERE user_id = u.id OFFSET 0) AS r ON true
WHERE u.email = ANY (?::text[]);

-- name: recent_admins
-- A range of operations_tenant. Takes a tenant and a number of days, and yields who has lost the role admin in that time.
SELECT email FROM queen_proxy.users
WHERE id = ANY (ARRAY(
  SELECT target::uuid FROM queen_proxy.operations
  WHERE tenant_id = (SELECT ?::uuid) AND at > now() - make_interval(days => ?)
    AND 'admin' = CASE action WHEN 'member_revoked' THEN meta ->> 'role' WHEN 'member_granted' THEN meta ->> 'former_role' END));
