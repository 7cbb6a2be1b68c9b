-- name: remember_clusters
-- clusters_tenant. Runs before a tenant's rows are deleted.
INSERT INTO queen_proxy.deleted_clusters (id, slug, tenant_slug, tenant_name, plan_code, created_at,
                                          billing_contacts, closed_by, terms_accepted_at, terms_accepted_by)
SELECT c.id, c.slug, t.slug, t.name, p.code, c.created_at, ?::text[], t.closed_by, t.terms_accepted_at, t.terms_accepted_by
FROM queen_proxy.clusters c
JOIN queen_proxy.tenants t ON t.id = c.tenant_id
JOIN queen_proxy.plans p ON p.id = c.plan_id
WHERE c.tenant_id = ?
ON CONFLICT (id) DO NOTHING;

-- name: remember_cluster
-- Primary keys. Runs before the rows of one cluster are deleted.
INSERT INTO queen_proxy.deleted_clusters (id, slug, tenant_id, tenant_slug, tenant_name, plan_code, created_at, billing_contacts)
SELECT c.id, c.slug, t.id, t.slug, t.name, p.code, c.created_at, ?::text[]
FROM queen_proxy.clusters c
JOIN queen_proxy.tenants t ON t.id = c.tenant_id
JOIN queen_proxy.plans p ON p.id = c.plan_id
WHERE c.id = ?
ON CONFLICT (id) DO NOTHING;

-- name: deleted_of_tenant
-- deleted_clusters_tenant. Takes a tenant and a month, and yields the deleted clusters that existed in that month.
SELECT id, slug, plan_code
FROM queen_proxy.deleted_clusters
WHERE tenant_id = ?1 AND deleted_at >= ?2::date::timestamp AT TIME ZONE 'UTC'
  AND created_at < (?2::date + interval '1 month') AT TIME ZONE 'UTC'
ORDER BY deleted_at;

-- name: clusters_of_month
-- Walks both primary keys upwards from an id, for one page each. The plan at an instant is the one that the next
-- change (operations_plan) replaced. A month, and each UTC day on which the cluster existed, has the plan of its end.
WITH m AS (
  SELECT ?1::date::timestamp AT TIME ZONE 'UTC' AS begins_at,
         (?1::date + interval '1 month') AT TIME ZONE 'UTC' AS ends_at
), page AS (
  (SELECT id, (SELECT slug FROM queen_proxy.tenants WHERE id = c.tenant_id) AS tenant,
          (SELECT name FROM queen_proxy.tenants WHERE id = c.tenant_id) AS tenant_name, slug AS cluster,
          (SELECT code FROM queen_proxy.plans WHERE id = c.plan_id) AS plan, NULL::timestamptz AS deleted_at,
          tenant_id, NULL::text[] AS billing_contacts, created_at
   FROM queen_proxy.clusters c
   WHERE id > ?2::uuid
     AND (created_at < (SELECT ends_at FROM m)
          OR (SELECT true FROM queen_proxy.usage_months WHERE cluster_id = c.id AND month = ?1::date))
   ORDER BY id
   LIMIT ?3)
  UNION ALL
  (SELECT id, tenant_slug, tenant_name, slug, plan_code, deleted_at, NULL, billing_contacts, created_at
   FROM queen_proxy.deleted_clusters c
   WHERE id > ?2::uuid
     AND ((coalesce(created_at < (SELECT ends_at FROM m), true) AND deleted_at >= (SELECT begins_at FROM m))
          OR (SELECT true FROM queen_proxy.usage_months WHERE cluster_id = c.id AND month = ?1::date))
   ORDER BY id
   LIMIT ?3)
  ORDER BY id
  LIMIT ?3
)
SELECT c.id AS cluster_id, c.tenant, c.tenant_name, c.cluster, c.tenant_id, c.billing_contacts,
       coalesce(changes.replaced[width_bucket(m.ends_at - interval '1 microsecond', changes.times) + 1], c.plan) AS plan,
       (SELECT string_agg(code || ':' || days, ' ' ORDER BY since)
        FROM (SELECT coalesce(changes.replaced[width_bucket(day + interval '86399.999999 seconds', changes.times) + 1], c.plan) AS code,
                     count(*) AS days, min(day) AS since
              FROM generate_series(m.begins_at, least(m.ends_at - interval '1 microsecond', c.deleted_at, now()), '24 hours') AS day
              WHERE c.created_at IS NULL OR c.created_at < day + interval '24 hours'
              GROUP BY 1) AS of_plan) AS plan_days,
       to_char(c.deleted_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS deleted_at
FROM page AS c, m, LATERAL (
  SELECT array_agg(at ORDER BY at) AS times, array_agg(meta ->> 'from' ORDER BY at) AS replaced
  FROM queen_proxy.operations
  WHERE cluster_id = c.id AND at >= m.begins_at AND action = 'plan_assigned'
) AS changes
ORDER BY c.id;

-- name: use_of_cluster
-- Primary keys. The reason is that of the stricter status.
SELECT c.tenant_id, coalesce(m.msgs, 0) AS msgs, s.retained_bytes, s.holdings, q.queues, q.partitions,
       CASE WHEN t.status = 'suspended' AND t.deletion_at IS NOT NULL
              THEN 'the tenant is closed; an admin can reopen it in the console until '
                   || to_char(t.deletion_at AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI "UTC"')
            WHEN t.status IN ('suspended', 'deleting') THEN t.status_reason
            WHEN c.status <> 'active' THEN c.status_reason
            WHEN t.status <> 'active' THEN t.status_reason END AS status_reason,
       t.dormant_since IS NOT NULL AS warned, t.deletion_at IS NOT NULL AS closed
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

-- name: records
-- Takes a tenant's slug or the spellings of an address, and the tenants of that address's accounts. Reads all tenants
-- and deleted clusters. A tenant that still exists has a tenant_id, and a deleted one has billing_contacts.
SELECT tenant_id, slug, name, status, billing_contacts, closed_by,
       to_char(deleted_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS deleted_at,
       (SELECT CASE WHEN text <> '' THEN jsonb_build_object(
                 'text', text, 'by', terms_accepted_by,
                 'at', to_char(terms_accepted_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"')) END
        FROM queen_proxy.terms_versions WHERE since <= terms_accepted_at ORDER BY since DESC LIMIT 1) AS accepted_terms
FROM (
  SELECT id AS tenant_id, slug, name, status, NULL::text[] AS billing_contacts, closed_by, NULL::timestamptz AS deleted_at,
         terms_accepted_at, terms_accepted_by
  FROM queen_proxy.tenants
  WHERE ARRAY[slug, terms_accepted_by] && ?1::text[] OR id = ANY (?2::uuid[])
  UNION
  SELECT NULL, tenant_slug, tenant_name, 'deleted', billing_contacts, closed_by, deleted_at, terms_accepted_at, terms_accepted_by
  FROM queen_proxy.deleted_clusters
  WHERE tenant_id IS NULL AND (billing_contacts || ARRAY[tenant_slug, closed_by, terms_accepted_by]) && ?1::text[]
) AS found
ORDER BY found.deleted_at DESC, slug
LIMIT ?3;
