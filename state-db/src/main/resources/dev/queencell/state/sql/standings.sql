-- name: cells
SELECT slug FROM queen_proxy.cells ORDER BY slug LIMIT ?;

-- name: page
-- Reads the clusters of the tenants in parameter 12, or all where that is NULL, and the last two minutes of usage and
-- refusals; takes no lock. The first four arrays are the brokers' sums, and the fifth names the cells that told theirs.
-- The order is one of Standings.ORDERS.
WITH recent AS (
  SELECT cluster_id, sum(msgs) AS msgs, sum(reqs) AS reqs, sum(bytes_in + bytes_out) AS bytes
  FROM queen_proxy.usage_minutes
  WHERE minute >= date_trunc('minute', now()) - interval '1 minute'
  GROUP BY cluster_id
), refused AS (
  SELECT cluster_id, sum(refusals) FILTER (WHERE reason <> 'waited_ms')::bigint AS refusals,
         sum(refusals) FILTER (WHERE reason = 'waited_ms') AS waited_ms
  FROM queen_proxy.refusal_minutes
  WHERE minute >= date_trunc('minute', now()) - interval '1 minute'
  GROUP BY cluster_id
), standings AS (
  SELECT t.slug AS tenant, t.name AS tenant_name, t.status AS tenant_status,
         c.slug AS cluster, c.status, p.code AS plan_code, l.slug AS cell, s.retained_bytes,
         CASE WHEN s.over_quota THEN 'storage' WHEN m.blocked THEN 'monthly_quota' END AS push_block,
         CASE WHEN l.slug = ANY (?5::text[]) THEN coalesce(b.backlog, 0) END AS backlog,
         CASE WHEN l.slug = ANY (?5::text[]) THEN coalesce(b.dead_letters, 0) END AS dead_letters,
         CASE WHEN l.slug = ANY (?5::text[]) THEN coalesce(b.troubled_groups, 0) END AS troubled_groups,
         round(coalesce(r.msgs, 0) / (60 + extract(second FROM now())), 2)::float8 AS msgs_per_sec,
         round(coalesce(r.reqs, 0) / (60 + extract(second FROM now())), 2)::float8 AS reqs_per_sec,
         round(coalesce(r.bytes, 0) / (60 + extract(second FROM now())))::bigint AS bytes_per_sec,
         round(coalesce(f.waited_ms / greatest(r.reqs, 1), 0))::bigint AS wait_ms,
         coalesce(f.refusals, 0) AS refusals,
         to_char(a.at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS last_activity_at,
         to_char(t.dormant_since AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS dormant_since,
         to_char(t.removal_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS removal_at,
         to_char(t.deletion_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS deletion_at,
         extract(day FROM now() - coalesce(a.at, c.created_at, t.created_at))::int AS idle_days
  FROM queen_proxy.tenants t
  LEFT JOIN queen_proxy.clusters c ON c.tenant_id = t.id
  LEFT JOIN queen_proxy.plans p ON p.id = c.plan_id
  LEFT JOIN queen_proxy.cells l ON l.id = c.cell_id
  LEFT JOIN queen_proxy.storage_states s ON s.cluster_id = c.id
  LEFT JOIN queen_proxy.usage_months m
    ON m.cluster_id = c.id AND m.month = date_trunc('month', now() AT TIME ZONE 'UTC')::date
  LEFT JOIN LATERAL (
    SELECT last_active_at AS at FROM queen_proxy.usage_months
    WHERE cluster_id = c.id AND last_active_at IS NOT NULL ORDER BY month DESC LIMIT 1) a ON true
  LEFT JOIN recent r ON r.cluster_id = c.id
  LEFT JOIN refused f ON f.cluster_id = c.id
  LEFT JOIN unnest(?1::uuid[], ?2::bigint[], ?3::bigint[], ?4::bigint[])
    AS b (namespace, backlog, dead_letters, troubled_groups) ON b.namespace = c.broker_tenant_uuid
  WHERE (?12::uuid[] IS NULL OR t.id = ANY (?12::uuid[]))
    AND (?6::text IS NULL OR strpos(lower(concat_ws(' ', t.slug, t.name, c.slug)), lower(?6)) > 0 OR t.id = ANY (?11::uuid[])
         OR lower(?6) IN (c.broker_tenant_uuid::text, c.id::text, t.id::text))
)
SELECT *, count(*) OVER () AS total
FROM standings
WHERE (NOT ?7 OR push_block IS NOT NULL OR troubled_groups > 0 OR refusals > 0 OR dead_letters > 0)
  AND (?10 = 0 OR idle_days >= ?10)
  AND (?13::text IS NULL OR ?13 IN (tenant_status, status))
ORDER BY %s, tenant, cluster
LIMIT ?8 OFFSET ?9;

-- name: troubled_tenants
-- storage_states_over_quota, usage_months_blocked, refusal_minutes_minute. The tenants that have a block, recent refusals,
-- or one of the given namespaces, at which a broker sees trouble.
SELECT tenant_id FROM queen_proxy.clusters WHERE broker_tenant_uuid = ANY (?::uuid[])
UNION
SELECT tenant_id
FROM queen_proxy.clusters
WHERE id = ANY (ARRAY(
  SELECT cluster_id FROM queen_proxy.storage_states WHERE over_quota
  UNION
  SELECT cluster_id FROM queen_proxy.usage_months
  WHERE blocked AND month = date_trunc('month', now() AT TIME ZONE 'UTC')::date
  UNION
  SELECT cluster_id FROM queen_proxy.refusal_minutes
  WHERE minute >= date_trunc('minute', now()) - interval '1 minute' AND reason <> 'waited_ms'));

-- name: first_tenants
-- tenants_slug_key, clusters_tenant. The first tenants by name, and the first with a cluster on one of the given cells.
(SELECT id FROM queen_proxy.tenants ORDER BY slug LIMIT ?2)
UNION
(SELECT t.id
 FROM queen_proxy.tenants t
 WHERE cardinality(?1::text[]) > 0 AND EXISTS (
   SELECT FROM queen_proxy.clusters c JOIN queen_proxy.cells l ON l.id = c.cell_id
   WHERE c.tenant_id = t.id AND l.slug = ANY (?1::text[]))
 ORDER BY t.slug LIMIT ?2);

-- name: busy_tenants
-- usage_minutes_minute. The tenants of the clusters with the most usage in the last two minutes. Takes their number, and
-- the bytes that a request counts for. The page sorts by rates that are rounded to 0.01 requests and 1 byte a second, so
-- a cluster that is behind by no more than that in 120 s may still be among them.
WITH loads AS MATERIALIZED (
  SELECT (SELECT tenant_id FROM queen_proxy.clusters WHERE id = cluster_id), sum(bytes_in + bytes_out + ?2::bigint * reqs) AS load
  FROM queen_proxy.usage_minutes
  WHERE minute >= date_trunc('minute', now()) - interval '1 minute'
  GROUP BY cluster_id
), living AS (
  SELECT * FROM loads WHERE tenant_id IS NOT NULL
)
SELECT DISTINCT tenant_id
FROM living
WHERE load >= (SELECT min(load) FROM (SELECT load FROM living ORDER BY load DESC LIMIT ?1) AS top) - 120 * (0.01 * ?2::bigint + 1);

-- name: namespaces
-- clusters_tenant
SELECT broker_tenant_uuid FROM queen_proxy.clusters WHERE tenant_id = ANY (?::uuid[]);

-- name: count
-- The rows of all pages without a filter: one for each cluster, and one for each tenant without a cluster.
-- Reads clusters_tenant and the tenants once.
SELECT (SELECT count(*) FROM queen_proxy.tenants) + count(*) - count(DISTINCT tenant_id) FROM queen_proxy.clusters;

-- name: plan_anew
-- A prepared statement's generic plan would take the brokers' arrays for ten rows.
SET LOCAL plan_cache_mode = force_custom_plan;
