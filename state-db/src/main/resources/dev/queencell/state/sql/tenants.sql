-- name: insert
-- Waits for a concurrent insert of the same slug (unique index tenants_slug_key), then yields nothing.
INSERT INTO queen_proxy.tenants (slug, name)
VALUES (?, ?)
ON CONFLICT (slug) DO NOTHING
RETURNING id AS tenant_id, slug, name, status;

-- name: insert_with_clusters
-- tenants_slug_key and clusters_slug_key, in the order of the slugs. Yields the clusters of the tenants that are new.
WITH made AS (
  INSERT INTO queen_proxy.tenants (slug, name)
  SELECT slug, slug FROM unnest(?::text[]) AS wanted (slug) ORDER BY slug
  ON CONFLICT (slug) DO NOTHING
  RETURNING id, slug
)
INSERT INTO queen_proxy.clusters (slug, tenant_id, cell_id, plan_id)
SELECT slug, id, ?, ? FROM made
ON CONFLICT (slug) DO NOTHING
RETURNING id, slug, tenant_id, broker_tenant_uuid, gen_random_uuid() AS key_id;

-- name: lock
-- Row lock on the tenant: whatever creates things under it takes turns.
SELECT id AS tenant_id, slug, name, status
FROM queen_proxy.tenants
WHERE slug = ?
FOR UPDATE;

-- name: by_slug
-- tenants_slug_key
SELECT id AS tenant_id, slug, name, status FROM queen_proxy.tenants WHERE slug = ?;

-- name: page
-- Walks tenants_slug_key upwards from a slug.
SELECT id AS tenant_id, slug, name, status,
       to_char(active.at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS last_activity_at,
       to_char(deletion_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS deletion_at
FROM queen_proxy.tenants t
CROSS JOIN LATERAL (
  SELECT max((SELECT last_active_at FROM queen_proxy.usage_months
              WHERE cluster_id = c.id AND last_active_at IS NOT NULL ORDER BY month DESC LIMIT 1)) AS at
  FROM queen_proxy.clusters c
  WHERE c.tenant_id = t.id
) AS active
WHERE slug > ?1 AND (?3::text IS NULL OR strpos(lower(slug || ' ' || name), lower(?3)) > 0 OR id = ANY (?5::uuid[]))
  AND (?4 = 0 OR extract(day FROM now() - coalesce(active.at, t.created_at)) >= ?4)
ORDER BY slug
LIMIT ?2;

-- name: purge_begun
-- clusters_tenant
SELECT EXISTS (
  SELECT 1 FROM queen_proxy.purges p
  JOIN queen_proxy.clusters c ON c.id = p.cluster_id
  WHERE c.tenant_id = ? AND NOT p.removes_cluster
) AS found;

-- name: set_status
UPDATE queen_proxy.tenants
SET status = ?
WHERE id = ?;

-- name: status_reasons
-- Primary key and clusters_tenant. The clusters' reasons stand under their slugs.
SELECT status_reason AS of_tenant,
       (SELECT jsonb_object_agg(slug, status_reason) FROM queen_proxy.clusters WHERE tenant_id = ?1) AS of_clusters
FROM queen_proxy.tenants
WHERE id = ?1;

-- name: set_status_reason
UPDATE queen_proxy.tenants SET status_reason = ?1::text WHERE id = ?2 AND status_reason IS DISTINCT FROM ?1::text;

-- name: set_password
UPDATE queen_proxy.users
SET password_hash = ?
WHERE id = ?;

-- name: has_identity
-- identities_user
SELECT EXISTS (SELECT 1 FROM queen_proxy.identities WHERE user_id = ? AND verified) AS found;

-- name: grant_role
INSERT INTO queen_proxy.cluster_roles AS r (user_id, cluster_id, role)
VALUES (?, ?, ?)
ON CONFLICT (user_id, cluster_id) DO UPDATE SET role = excluded.role WHERE r.role <> excluded.role;
