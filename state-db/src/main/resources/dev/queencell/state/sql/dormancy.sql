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
-- The tenants' primary key, clusters_tenant, usage_months_pkey, api_keys_cluster and users_tenant. An override counts
-- as in EffectiveLimits: null lifts the limit, and what is no whole number of the least size leaves the plan's.
SELECT t.id, t.slug,
       coalesce(t.status IN ('active', 'grace') AND own.idle
                AND NOT EXISTS (SELECT FROM queen_proxy.users WHERE tenant_id = t.id AND is_operator), false) AS idle,
       t.dormant_since IS NOT NULL AS warned,
       coalesce(own.active_at > t.dormant_since, false) AS returned,
       own.removal_days,
       round(extract(epoch FROM t.removal_at - t.dormant_since) / 86400)::int AS warned_days,
       coalesce(t.removal_at <= now(), false) AS overdue,
       t.warning_mailed OR NOT own.has_admin AS reached,
       to_char(t.dormant_since AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS since,
       to_char(t.removal_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS removal_at,
       coalesce(extract(day FROM now() - own.active_at), 0)::int AS idle_days
FROM queen_proxy.tenants t
CROSS JOIN LATERAL (
  SELECT bool_and(coalesce(extract(day FROM now() - active_at) >= idle_days AND served, false)) AS idle,
         max(active_at) AS active_at,
         CASE WHEN count(dormant_days) = count(*) THEN least(max(dormant_days), 36500)::int END AS removal_days,
         coalesce(bool_or(has_admin), false) AS has_admin
  FROM (
    SELECT greatest(c.created_at,
                    (SELECT max(last_active_at) FROM queen_proxy.usage_months WHERE cluster_id = c.id),
                    (SELECT max(last_used_at) FROM queen_proxy.api_keys WHERE cluster_id = c.id)) AS active_at,
           c.status = 'active' AND c.broker_tenant_uuid <> ?2 AS served,
           CASE WHEN (c.limit_overrides -> 'max_idle_days')::text ~ '^(null|[1-9][0-9]*)$'
                THEN (c.limit_overrides ->> 'max_idle_days')::numeric ELSE p.max_idle_days END AS idle_days,
           CASE WHEN (c.limit_overrides -> 'max_dormant_days')::text ~ '^(null|[7-9]|[1-9][0-9]+)$'
                THEN (c.limit_overrides ->> 'max_dormant_days')::numeric ELSE p.max_dormant_days END AS dormant_days,
           (SELECT bool_or(role = 'admin') FROM queen_proxy.cluster_roles WHERE cluster_id = c.id) AS has_admin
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
