-- name: add_days
-- tally_days_pkey, in key order.
INSERT INTO queen_proxy.tally_days AS t (cluster_id, day, name, amount)
SELECT cluster_id, (minute AT TIME ZONE 'UTC')::date, name, sum(amount)
FROM unnest(?::uuid[], ?::text[]::timestamptz[], ?::text[], ?::bigint[]) AS r (cluster_id, minute, name, amount)
GROUP BY 1, 2, 3
ORDER BY 1, 2, 3
ON CONFLICT (cluster_id, day, name) DO UPDATE SET amount = t.amount + excluded.amount;

-- name: add_refusal_minutes
-- refusal_minutes_pkey, in key order. A slot holds twelve hours (RollUp). Waiting time is kept as the reason waited_ms.
INSERT INTO queen_proxy.refusal_minutes AS m (cluster_id, minute, reason, refusals, slot)
SELECT cluster_id, minute, replace(name, 'refused_', ''), sum(amount), queen_proxy.slot_of(minute, 12)
FROM unnest(?::uuid[], ?::text[]::timestamptz[], ?::text[], ?::bigint[]) AS r (cluster_id, minute, name, amount)
WHERE name <> 'scanned'
GROUP BY 1, 2, 3
ORDER BY 1, 2, 3
ON CONFLICT (cluster_id, minute, reason, slot) DO UPDATE SET refusals = m.refusals + excluded.refusals;

-- name: recent_refusals
-- refusal_minutes_pkey: the last whole minute and the running one.
SELECT coalesce(jsonb_object_agg(reason, refusals), '{}') AS refusals
FROM (
  SELECT reason, sum(refusals) AS refusals
  FROM queen_proxy.refusal_minutes
  WHERE cluster_id = ? AND minute >= date_trunc('minute', now()) - interval '1 minute' AND reason <> 'waited_ms'
  GROUP BY reason
) AS reasons;

-- name: refusals_of_cluster
-- refusal_minutes_pkey, downwards from now.
SELECT to_char(minute AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') AS minute, reason,
       sum(refusals)::bigint AS refusals
FROM queen_proxy.refusal_minutes
WHERE cluster_id = ? AND minute >= now() - make_interval(hours => ?::int) AND reason <> 'waited_ms'
GROUP BY refusal_minutes.minute, reason
ORDER BY refusal_minutes.minute, reason
LIMIT ?;

-- name: of_month
-- tally_days_pkey
SELECT name, sum(amount)::bigint AS amount
FROM queen_proxy.tally_days
WHERE cluster_id = ?1 AND day >= ?2::date AND day < (?2::date + interval '1 month')::date
GROUP BY name
ORDER BY name;

-- name: storage_of_month
-- One step of storage_days_pkey for each day up to today: a day without a row has the bytes of the last change before it.
SELECT d.day::text AS day,
       round((CASE WHEN s.day = d.day THEN s.byte_seconds ELSE 0 END
              + s.last_bytes * extract(epoch FROM
                  least(now(), (d.day + 1)::timestamp AT TIME ZONE 'UTC')
                  - greatest(s.last_at, d.day::timestamp AT TIME ZONE 'UTC'))) / 3600)::bigint AS byte_hours,
       CASE WHEN s.day = d.day THEN s.peak_bytes ELSE s.last_bytes END AS peak_bytes
FROM (SELECT ?2::date + n AS day FROM generate_series(0, 30) AS n) AS d
CROSS JOIN LATERAL (
  SELECT * FROM queen_proxy.storage_days WHERE cluster_id = ?1 AND day <= d.day ORDER BY day DESC LIMIT 1
) AS s
WHERE d.day < (?2::date + interval '1 month')::date AND d.day <= (now() AT TIME ZONE 'UTC')::date
  AND (s.day = d.day OR s.last_bytes > 0)
ORDER BY d.day;
