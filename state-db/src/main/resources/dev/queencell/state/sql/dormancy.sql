-- name: candidates
-- Walks the tenants' primary key upwards from an id. Yields those that are warned, or whose terms may warn them.
SELECT id FROM queen_proxy.tenants t
WHERE id > ? AND (dormant_since IS NOT NULL OR (
  SELECT bool_or(p.max_idle_days IS NOT NULL OR c.limit_overrides -> 'max_idle_days' IS NOT NULL)
  FROM queen_proxy.clusters c JOIN queen_proxy.plans p ON p.id = c.plan_id
  WHERE c.tenant_id = t.id))
ORDER BY id
LIMIT ?;

-- name: standings
-- The tenants' primary key, clusters_tenant, usage_months_pkey, api_keys_cluster and users_tenant.
SELECT t.id, t.slug,
       t.status <> 'active'
         OR EXISTS (SELECT FROM queen_proxy.users WHERE tenant_id = t.id AND is_operator) AS exempt,
       own.clusters,
       t.dormant_since IS NOT NULL AS warned,
       coalesce(own.active_at > t.dormant_since, false) AS returned,
       round(extract(epoch FROM t.removal_at - t.dormant_since) / 86400)::int AS warned_days,
       coalesce(t.removal_at <= now(), false) AS overdue,
       t.warning_mailed OR NOT own.has_member AS reached,
       to_char(t.dormant_since AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS since,
       to_char(t.removal_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS removal_at,
       coalesce(extract(day FROM now() - own.active_at), 0)::int AS idle_days
FROM queen_proxy.tenants t
CROSS JOIN LATERAL (
  SELECT coalesce(jsonb_agg(jsonb_build_object(
           'served', served, 'idle_days', extract(day FROM now() - active_at)::int, 'overrides', overrides,
           'max_idle_days', max_idle_days, 'max_dormant_days', max_dormant_days)), '[]') AS clusters,
         max(active_at) AS active_at,
         coalesce(bool_or(has_member), false) AS has_member
  FROM (
    SELECT greatest(c.created_at, t.reopened_at,
                    (SELECT max(last_active_at) FROM queen_proxy.usage_months WHERE cluster_id = c.id),
                    (SELECT max(last_used_at) FROM queen_proxy.api_keys WHERE cluster_id = c.id)) AS active_at,
           c.status = 'active' AND c.broker_tenant_uuid <> ?2 AS served,
           p.max_idle_days, p.max_dormant_days, coalesce(c.limit_overrides, '{}') AS overrides,
           (SELECT count(*) > 0 FROM queen_proxy.cluster_roles WHERE cluster_id = c.id) AS has_member
    FROM queen_proxy.clusters c JOIN queen_proxy.plans p ON p.id = c.plan_id
    WHERE c.tenant_id = t.id
    OFFSET 0
  ) AS each_cluster
) AS own
WHERE t.id = ANY (?1::uuid[])
ORDER BY t.id;

-- name: warn
-- Never names an earlier date than the warning before has named.
UPDATE queen_proxy.tenants
SET dormant_since = now(), warning_mailed = false,
    removal_at = CASE WHEN ?1::int IS NOT NULL THEN greatest(removal_at, now() + ?1::int * interval '24 hours') END
WHERE id = ?2;

-- name: cancel
UPDATE queen_proxy.tenants SET dormant_since = NULL, removal_at = NULL, warning_mailed = false WHERE id = ?;

-- name: mailed
-- Takes the tenant, and the time of the warning that was mailed.
UPDATE queen_proxy.tenants SET warning_mailed = true
WHERE id = ?::uuid AND date_trunc('second', dormant_since) = ?::timestamptz;
