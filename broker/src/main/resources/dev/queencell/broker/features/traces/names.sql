-- name: some
-- Counts a tenant's names up to a number, and yields a page of the counted ones, the most recently used first. One step
-- back in the primary key of trace_names for each name.
WITH RECURSIVE step AS (
  (SELECT name, created_at_micros, 1 AS steps FROM queen.trace_names
    WHERE tenant = ?1 AND queue_id NOT IN (SELECT queue_id FROM queen.queue_reclaims)
    ORDER BY name DESC, created_at_micros DESC
    LIMIT 1)
  UNION ALL
  SELECT next.*, steps + 1
  FROM step, LATERAL (
    SELECT name, created_at_micros FROM queen.trace_names
    WHERE tenant = ?1 AND name < step.name AND queue_id NOT IN (SELECT queue_id FROM queen.queue_reclaims)
    ORDER BY name DESC, created_at_micros DESC
    LIMIT 1) next
  WHERE steps < ?2
)
SELECT (SELECT count(*) FROM step) AS counted,
  ARRAY(SELECT name FROM step ORDER BY created_at_micros DESC, name LIMIT ?3 OFFSET ?4) AS page;

-- name: recent
-- A page of the names in a number of a tenant's newest rows, the most recently used first (trace_names_recent).
SELECT name
FROM (
  SELECT name, created_at_micros FROM queen.trace_names
  WHERE tenant = ? AND queue_id NOT IN (SELECT queue_id FROM queen.queue_reclaims)
  ORDER BY created_at_micros DESC
  FETCH FIRST (?) ROWS WITH TIES) newest
GROUP BY name
ORDER BY max(created_at_micros) DESC, name
LIMIT ? OFFSET ?;

-- name: count
-- For each of some names the counts of its newest traces, up to a number (primary key of trace_names).
SELECT asked.name, counted.*
FROM unnest(?1::text[]) WITH ORDINALITY AS asked (name, place),
LATERAL (
  SELECT count(*) AS traces, count(DISTINCT (partition_id, transaction_key)) AS messages,
    max(created_at_micros) AS last_micros
  FROM (
    SELECT partition_id, transaction_key, created_at_micros FROM queen.trace_names
    WHERE tenant = ?2 AND name = asked.name AND queue_id NOT IN (SELECT queue_id FROM queen.queue_reclaims)
    ORDER BY created_at_micros DESC
    LIMIT ?3) newest) counted
WHERE counted.traces > 0
ORDER BY asked.place;
