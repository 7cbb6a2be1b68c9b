-- name: remember_clusters
-- clusters_tenant. Runs before a tenant's rows are deleted.
INSERT INTO queen_proxy.deleted_clusters (id, slug, tenant_slug, tenant_name, plan_code, created_at)
SELECT c.id, c.slug, t.slug, t.name, p.code, c.created_at
FROM queen_proxy.clusters c
JOIN queen_proxy.tenants t ON t.id = c.tenant_id
JOIN queen_proxy.plans p ON p.id = c.plan_id
WHERE c.tenant_id = ?
ON CONFLICT (id) DO NOTHING;

-- name: clusters_of_month
-- Walks both primary keys upwards from an id. The plan is the one at the month's end: the first change after
-- the month (operations_cluster) names it.
SELECT c.id AS cluster_id, c.tenant, c.tenant_name, c.cluster,
       coalesce((SELECT meta ->> 'from' FROM queen_proxy.operations
                 WHERE cluster_id = c.id AND at >= m.ends_at AND action = 'plan_assigned'
                 ORDER BY at LIMIT 1), c.plan) AS plan,
       to_char(c.deleted_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS deleted_at
FROM (
  SELECT c.id, t.slug AS tenant, t.name AS tenant_name, c.slug AS cluster, p.code AS plan, c.created_at,
         NULL::timestamptz AS deleted_at
  FROM queen_proxy.clusters c
  JOIN queen_proxy.tenants t ON t.id = c.tenant_id
  JOIN queen_proxy.plans p ON p.id = c.plan_id
  UNION ALL
  SELECT id, tenant_slug, tenant_name, slug, plan_code, created_at, deleted_at FROM queen_proxy.deleted_clusters
) AS c, (
  SELECT ?1::date::timestamp AT TIME ZONE 'UTC' AS begins_at,
         (?1::date + interval '1 month') AT TIME ZONE 'UTC' AS ends_at
) AS m
WHERE (?2::uuid IS NULL OR c.id > ?2::uuid)
  AND ((coalesce(c.created_at < m.ends_at, true) AND coalesce(c.deleted_at >= m.begins_at, true))
       OR EXISTS (SELECT FROM queen_proxy.usage_months WHERE cluster_id = c.id AND month = ?1::date))
ORDER BY c.id
LIMIT ?3;

-- name: use_of_cluster
-- Primary keys. The reason is that of the stricter status.
SELECT c.tenant_id, coalesce(m.msgs, 0) AS msgs, s.retained_bytes, q.queues, q.partitions,
       CASE WHEN t.status IN ('suspended', 'deleting') THEN t.status_reason
            WHEN c.status <> 'active' THEN c.status_reason
            WHEN t.status <> 'active' THEN t.status_reason END AS status_reason
FROM queen_proxy.clusters c
JOIN queen_proxy.tenants t ON t.id = c.tenant_id
LEFT JOIN queen_proxy.storage_states s ON s.cluster_id = c.id
LEFT JOIN queen_proxy.usage_months m
  ON m.cluster_id = c.id AND m.month = date_trunc('month', now() AT TIME ZONE 'UTC')::date
CROSS JOIN LATERAL (
  SELECT count(*) AS queues, coalesce(max(partitions_count), 0) AS partitions
  FROM queen_proxy.queues WHERE cluster_id = c.id AND deleted_at IS NULL
) AS q
WHERE c.id = ?;
