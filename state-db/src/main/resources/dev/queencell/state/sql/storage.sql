-- name: take_turn
-- Held until commit, so that the reports of several proxies take turns.
SELECT pg_advisory_xact_lock(7140230916);

-- name: clusters
-- Primary keys.
SELECT c.id, c.slug, c.tenant_id, p.max_retained_bytes, coalesce(c.limit_overrides, '{}') AS overrides,
       s.retained_bytes, s.holdings, coalesce(s.over_quota, false) AS over_quota
FROM queen_proxy.clusters c
JOIN queen_proxy.plans p ON p.id = c.plan_id
LEFT JOIN queen_proxy.storage_states s ON s.cluster_id = c.id
WHERE c.id = ANY (?::uuid[])
ORDER BY c.id;

-- name: set_states
-- storage_states_pkey, in key order.
INSERT INTO queen_proxy.storage_states (cluster_id, retained_bytes, over_quota, holdings)
SELECT * FROM unnest(?::uuid[], ?::bigint[], ?::boolean[], ?::text[]::jsonb[])
ON CONFLICT (cluster_id) DO UPDATE
SET retained_bytes = excluded.retained_bytes, over_quota = excluded.over_quota, holdings = excluded.holdings,
    measured_at = now();

-- name: put_queues
-- queues_pkey, in key order; a row that stays as it is is neither written nor locked.
INSERT INTO queen_proxy.queues (cluster_id, name, partitions_count)
SELECT r.cluster_id, r.name, r.partitions
FROM unnest(?::uuid[], ?::text[], ?::bigint[]) AS r (cluster_id, name, partitions)
WHERE r.partitions IS DISTINCT FROM (
  SELECT q.partitions_count FROM queen_proxy.queues q
  WHERE q.cluster_id = r.cluster_id AND q.name = r.name AND q.deleted_at IS NULL
)
ORDER BY r.cluster_id, r.name
ON CONFLICT (cluster_id, name) DO UPDATE
SET partitions_count = excluded.partitions_count, deleted_at = NULL;

-- name: drop_other_queues
-- queues_pkey, by its first column.
UPDATE queen_proxy.queues q
SET deleted_at = now()
FROM (
  SELECT cluster_id, name FROM queen_proxy.queues WHERE cluster_id = ANY (?::uuid[]) AND deleted_at IS NULL
  EXCEPT
  SELECT * FROM unnest(?::uuid[], ?::text[])
) AS gone
WHERE q.cluster_id = gone.cluster_id AND q.name = gone.name;

-- name: fullest_quotas
-- Reads the clusters that store or have sent something; the first slugs fill the list up with zeros. An override
-- counts as in EffectiveLimits: null lifts the limit, and what is no whole number leaves the plan's. The rule
-- is repeated here because the statement sorts all clusters by the result.
WITH first AS (SELECT id FROM queen_proxy.clusters ORDER BY slug LIMIT ?1),
used AS (
  SELECT cluster_id, quota, max(amount) AS amount
  FROM (
    SELECT cluster_id, 'max_retained_bytes' AS quota, retained_bytes AS amount
    FROM queen_proxy.storage_states WHERE retained_bytes > 0
    UNION ALL
    SELECT cluster_id, 'monthly_msgs_quota', msgs
    FROM queen_proxy.usage_months WHERE month = date_trunc('month', now() AT TIME ZONE 'UTC')::date
    UNION ALL
    SELECT id, quota, 0 FROM first, unnest(ARRAY['max_retained_bytes', 'monthly_msgs_quota']) AS quota
  ) AS amounts
  GROUP BY cluster_id, quota
)
SELECT c.slug, c.broker_tenant_uuid, u.quota, CASE WHEN l.cap = 0 THEN 1 ELSE u.amount / l.cap END AS ratio
FROM used u
JOIN queen_proxy.clusters c ON c.id = u.cluster_id
JOIN queen_proxy.plans p ON p.id = c.plan_id
CROSS JOIN LATERAL (
  SELECT CASE WHEN (c.limit_overrides -> u.quota)::text ~ '^(null|[0-9]{1,19}(\.0+){0,1})$'
              THEN (c.limit_overrides ->> u.quota)::float8
              WHEN u.quota = 'max_retained_bytes' THEN p.max_retained_bytes
              ELSE p.monthly_msgs_quota END AS cap
) AS l
WHERE l.cap IS NOT NULL
ORDER BY ratio DESC, c.slug
LIMIT ?1;

-- name: release_of_day
-- A day's range of operations_cluster.
SELECT id FROM queen_proxy.operations
WHERE cluster_id = (SELECT ?::uuid) AND at > now() - interval '24 hours' AND action = 'storage_quota_released'
LIMIT 1;

-- name: announce
-- usage_months_pkey. Changes a row only when the level is the month's highest so far, and the cluster is not muted.
INSERT INTO queen_proxy.usage_months AS m (cluster_id, month, storage_announced)
SELECT id, date_trunc('month', now() AT TIME ZONE 'UTC')::date, ?2::text FROM queen_proxy.clusters WHERE id = ?1 AND NOT muted
ON CONFLICT (cluster_id, month) DO UPDATE SET storage_announced = excluded.storage_announced
WHERE m.storage_announced NOT IN ('blocked', excluded.storage_announced);

-- name: drop_raised_quota
-- Primary keys. The override that an upgrade from release 0.3 has set must not undercut a larger plan.
UPDATE queen_proxy.clusters c
SET limit_overrides = nullif(c.limit_overrides - 'max_retained_bytes', '{}')
FROM queen_proxy.storage_states s, queen_proxy.plans p
WHERE c.id = ? AND s.cluster_id = c.id AND p.id = c.plan_id
  AND c.limit_overrides -> 'max_retained_bytes' = to_jsonb(s.raised_quota)
  AND (p.max_retained_bytes IS NULL OR p.max_retained_bytes >= s.raised_quota);
