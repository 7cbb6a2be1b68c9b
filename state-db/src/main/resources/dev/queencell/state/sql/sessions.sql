-- name: person
-- Yields nothing for a session that was ended, or that an earlier password opened.
SELECT u.tenant_id, t.slug AS tenant_slug, u.email, u.is_operator
FROM queen_proxy.users u
JOIN queen_proxy.tenants t ON t.id = u.tenant_id
WHERE u.id = ? AND u.password_at_ms <= ?
  AND NOT EXISTS (SELECT FROM queen_proxy.revoked_tokens WHERE jti IN (?, ?));

-- name: revoke
INSERT INTO queen_proxy.revoked_tokens (jti, expires_at)
VALUES (?, ?::timestamptz)
ON CONFLICT (jti) DO NOTHING;

-- name: clusters_of_user
SELECT c.id, c.slug, r.role, (SELECT slug FROM queen_proxy.tenants WHERE id = c.tenant_id) AS tenant,
       (SELECT name FROM queen_proxy.tenants WHERE id = c.tenant_id) AS tenant_name
FROM queen_proxy.cluster_roles r
JOIN queen_proxy.clusters c ON c.id = r.cluster_id
WHERE r.user_id = ?
ORDER BY c.slug
LIMIT ?;

-- name: clusters_of_operator
-- Every cluster, that of the host first, then those of the operator's own tenant. The primary key, clusters_tenant,
-- and the beginning of clusters_slug_key.
SELECT id, slug, 'admin' AS role
FROM (
  SELECT id, slug, tenant_id FROM queen_proxy.clusters WHERE id = ?1::uuid OR tenant_id = ?2
  UNION
  (SELECT id, slug, tenant_id FROM queen_proxy.clusters ORDER BY slug LIMIT ?3)
) AS first
ORDER BY id IS DISTINCT FROM ?1::uuid, tenant_id <> ?2, slug
LIMIT ?3;

-- name: role_by_id
SELECT c.id AS cluster_id, r.role
FROM queen_proxy.clusters c
LEFT JOIN queen_proxy.cluster_roles r ON r.cluster_id = c.id AND r.user_id = ?
WHERE c.id = ?::uuid;

-- name: role_by_slug
-- clusters_slug_key
SELECT c.id AS cluster_id, r.role
FROM queen_proxy.clusters c
LEFT JOIN queen_proxy.cluster_roles r ON r.cluster_id = c.id AND r.user_id = ?
WHERE c.slug = ?;

-- name: record
-- Keeps the latest 20 sign-ins.
UPDATE queen_proxy.users
SET sign_ins = jsonb_build_object('at', to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'),
                                  'client', ?::text, 'network', ?::text) || (sign_ins - 19)
WHERE id = ?;

-- name: knows_network
SELECT EXISTS (
  SELECT FROM queen_proxy.users WHERE id = ? AND sign_ins @> jsonb_build_array(jsonb_build_object('network', ?::text)));

-- name: security
SELECT u.verified_by, coalesce(f.confirmed, false) AS second_factor,
       coalesce(cardinality(f.recovery_hashes), 0) AS recovery_codes_left, u.sign_ins
FROM queen_proxy.users u LEFT JOIN queen_proxy.second_factors f ON f.user_id = u.id
WHERE u.id = ?;
