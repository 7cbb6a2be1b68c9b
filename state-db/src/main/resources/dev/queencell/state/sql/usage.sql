-- name: now
-- A cast alone rounds up, and so may name a minute or a month that has not begun.
SELECT floor(extract(epoch FROM now()))::bigint AS epoch_seconds;

-- name: note_batch
-- usage_batches_pkey: waits for a concurrent batch of the same id, then yields nothing.
INSERT INTO queen_proxy.usage_batches (batch_id, digest, at)
VALUES (?, ?, now())
ON CONFLICT (batch_id) DO NOTHING;

-- name: digest_of_batch
SELECT digest FROM queen_proxy.usage_batches WHERE batch_id = ?;

-- name: take_turn
-- Batches take turns until commit, so that two of them never deadlock on their clusters' rows.
SELECT pg_advisory_xact_lock(7140230938);

-- name: add_minutes
-- The primary key, one probe per key. Rows of several minutes may be counted at one. A slot holds six hours
-- (RollUp).
INSERT INTO queen_proxy.usage_minutes AS u (cluster_id, minute, op_class, reqs, msgs, bytes_in, bytes_out, slot)
SELECT cluster_id, minute, op_class, sum(reqs), sum(msgs), sum(bytes_in), sum(bytes_out),
       queen_proxy.slot_of(minute, 6)
FROM unnest(
  ?::uuid[], ?::text[]::timestamptz[], ?::text[], ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[]
) AS r (cluster_id, minute, op_class, reqs, msgs, bytes_in, bytes_out)
GROUP BY 1, 2, 3
ORDER BY 1, 2, 3
ON CONFLICT (cluster_id, minute, op_class, slot) DO UPDATE
SET reqs = u.reqs + excluded.reqs, msgs = u.msgs + excluded.msgs,
    bytes_in = u.bytes_in + excluded.bytes_in, bytes_out = u.bytes_out + excluded.bytes_out;

-- name: add_days
-- usage_days_pkey, in key order.
INSERT INTO queen_proxy.usage_days AS u (cluster_id, day, op_class, reqs, msgs, bytes_in, bytes_out)
SELECT cluster_id, (minute AT TIME ZONE 'UTC')::date, op_class, sum(reqs), sum(msgs), sum(bytes_in), sum(bytes_out)
FROM unnest(
  ?::uuid[], ?::text[]::timestamptz[], ?::text[], ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[]
) AS r (cluster_id, minute, op_class, reqs, msgs, bytes_in, bytes_out)
GROUP BY 1, 2, 3
ORDER BY 1, 2, 3
ON CONFLICT (cluster_id, day, op_class) DO UPDATE
SET reqs = u.reqs + excluded.reqs, msgs = u.msgs + excluded.msgs,
    bytes_in = u.bytes_in + excluded.bytes_in, bytes_out = u.bytes_out + excluded.bytes_out;

-- name: add_months
-- usage_months_pkey, in key order. The last parameter says whether the rows show that their tenants are active.
INSERT INTO queen_proxy.usage_months AS m (cluster_id, month, msgs, last_active_at, first_push_at)
SELECT r.cluster_id, date_trunc('month', r.minute AT TIME ZONE 'UTC')::date AS month, sum(r.msgs),
       max(r.minute) FILTER (WHERE ?5::boolean),
       min(r.minute) FILTER (WHERE r.op_class IN ('push', 'txn') AND r.msgs > 0)
FROM unnest(?1::uuid[], ?2::text[]::timestamptz[], ?3::text[], ?4::bigint[]) AS r (cluster_id, minute, op_class, msgs)
GROUP BY 1, 2
ORDER BY 1, 2
ON CONFLICT (cluster_id, month) DO UPDATE
SET msgs = m.msgs + excluded.msgs, last_active_at = greatest(m.last_active_at, excluded.last_active_at),
    first_push_at = least(m.first_push_at, excluded.first_push_at);

-- name: raise_billed_runs
-- Primary keys; the caller holds the turn. Stores the counts that are ahead of the billed ones, and yields by how
-- much. A count that began later is billed from 0.
WITH ahead AS (
  SELECT t.*, t.total - CASE WHEN b.since_micros = t.since_micros THEN b.total ELSE 0 END AS runs
  FROM unnest(?1::uuid[], ?2::bigint[], ?3::bigint[]) AS t (cluster_id, since_micros, total)
  JOIN queen_proxy.clusters c ON c.id = t.cluster_id AND c.id = ANY (?1::uuid[])
  LEFT JOIN queen_proxy.billed_runs b ON b.cluster_id = t.cluster_id AND b.cluster_id = ANY (?1::uuid[])
  WHERE b.cluster_id IS NULL OR (t.since_micros, t.total) > (b.since_micros, b.total)
), stored AS (
  INSERT INTO queen_proxy.billed_runs (cluster_id, since_micros, total)
  SELECT cluster_id, since_micros, total FROM ahead
  ON CONFLICT (cluster_id) DO UPDATE SET since_micros = excluded.since_micros, total = excluded.total
)
SELECT cluster_id, runs FROM ahead WHERE runs > 0;

-- name: fold_minutes
-- Adds the minutes of "due" to usage_hours, in the order of its primary key. A slot holds two days (RollUp).
INSERT INTO queen_proxy.usage_hours AS u (cluster_id, minute, op_class, reqs, msgs, bytes_in, bytes_out, slot)
SELECT cluster_id, date_trunc('hour', minute, 'UTC'), op_class, sum(reqs), sum(msgs), sum(bytes_in), sum(bytes_out),
       queen_proxy.slot_of(min(minute), 48)
FROM due
GROUP BY 1, 2, 3
ORDER BY 1, 2, 3
ON CONFLICT (cluster_id, minute, op_class, slot) DO UPDATE
SET reqs = u.reqs + excluded.reqs, msgs = u.msgs + excluded.msgs,
    bytes_in = u.bytes_in + excluded.bytes_in, bytes_out = u.bytes_out + excluded.bytes_out;

-- name: quotas_of_clusters
-- Primary keys; holds the months' rows, so that one of two transactions announces. Leaves out
-- the clusters that have no quota and no block.
SELECT c.id, c.slug, c.tenant_id, p.monthly_msgs_quota, coalesce(c.limit_overrides, '{}') AS overrides,
       m.msgs, m.announced, m.blocked
FROM queen_proxy.usage_months m
JOIN queen_proxy.clusters c ON c.id = m.cluster_id
JOIN queen_proxy.plans p ON p.id = c.plan_id
WHERE m.cluster_id = ANY (?1::uuid[]) AND c.id = ANY (?1::uuid[])
  AND m.month = date_trunc('month', now() AT TIME ZONE 'UTC')::date
  AND (m.blocked OR p.monthly_msgs_quota IS NOT NULL OR c.limit_overrides -> 'monthly_msgs_quota' IS NOT NULL)
ORDER BY m.cluster_id
FOR UPDATE OF m;

-- name: clusters_of_month
-- A page of the clusters that have a count in this month.
SELECT m.cluster_id
FROM queen_proxy.usage_months m
WHERE m.month = date_trunc('month', now() AT TIME ZONE 'UTC')::date AND m.cluster_id > ?
ORDER BY m.cluster_id
LIMIT ?;

-- name: set_month
UPDATE queen_proxy.usage_months
SET announced = ?, blocked = ?
WHERE cluster_id = ? AND month = date_trunc('month', now() AT TIME ZONE 'UTC')::date;

-- name: blocked_in_past
-- usage_months_blocked
SELECT c.id, m.month::text AS month, c.slug, c.tenant_id
FROM queen_proxy.usage_months m
JOIN queen_proxy.clusters c ON c.id = m.cluster_id
WHERE m.blocked AND m.month < date_trunc('month', now() AT TIME ZONE 'UTC')::date
ORDER BY m.cluster_id, m.month
LIMIT ?
FOR UPDATE OF m;

-- name: end_past_block
UPDATE queen_proxy.usage_months SET blocked = false WHERE cluster_id = ? AND month = ?::date;

-- name: minutes_of_cluster
-- A range of the primary keys of minutes and hours. An hour counts whole if the span touches it.
SELECT op_class, sum(reqs)::bigint AS reqs, sum(msgs)::bigint AS msgs,
       sum(bytes_in)::bigint AS bytes_in, sum(bytes_out)::bigint AS bytes_out,
       to_char(u.minute AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS minute, max(minutes) AS minutes
FROM (
  SELECT *, 1 AS minutes FROM queen_proxy.usage_minutes
  WHERE cluster_id = ?1 AND minute >= now() - make_interval(hours => ?2::int)
  UNION ALL
  SELECT *, 60 FROM queen_proxy.usage_hours
  WHERE cluster_id = ?1 AND minute > now() - make_interval(hours => ?2::int + 1)
) AS u
GROUP BY u.minute, op_class
ORDER BY u.minute, op_class
LIMIT ?3;

-- name: month
-- A range of usage_days_pkey, read once: a row for each class, whose day is null, and one for each day.
SELECT op_class, day::text AS day, sum(reqs)::bigint AS reqs, sum(msgs)::bigint AS msgs,
       sum(bytes_in)::bigint AS bytes_in, sum(bytes_out)::bigint AS bytes_out
FROM queen_proxy.usage_days AS u
WHERE cluster_id = ?1 AND u.day >= ?2::date AND u.day < (?2::date + interval '1 month')::date
GROUP BY GROUPING SETS (op_class, u.day)
ORDER BY op_class, u.day;

-- name: month_msgs
SELECT coalesce((
  SELECT msgs FROM queen_proxy.usage_months WHERE cluster_id = ? AND month = ?::date
), 0) AS msgs;

-- name: activity
-- In the order asked. Times are those of the metering, to the minute.
-- clusters_slug_key, then a range of usage_months_pkey and of api_keys_cluster.
SELECT asked.slug, c.id IS NOT NULL AS found, c.id AS cluster_id,
       to_char(m.last_active_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS last_activity_at,
       to_char(m.first_push_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS first_push_at,
       to_char(k.last AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS last_key_used_at,
       s.retained_bytes
FROM unnest(?::text[]) WITH ORDINALITY AS asked (slug, position)
LEFT JOIN queen_proxy.clusters c ON c.slug = asked.slug
LEFT JOIN queen_proxy.storage_states s ON s.cluster_id = c.id
LEFT JOIN LATERAL (
  SELECT max(last_active_at) AS last_active_at, min(first_push_at) AS first_push_at
  FROM queen_proxy.usage_months WHERE cluster_id = c.id
) AS m ON true
LEFT JOIN LATERAL (
  SELECT max(last_used_at) AS last FROM queen_proxy.api_keys WHERE cluster_id = c.id
) AS k ON true
ORDER BY asked.position;
