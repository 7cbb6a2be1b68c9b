-- name: page
-- A range of the primary key, or some of its keys. Values end at the first byte limit, and rows after the one that
-- exceeds the second. The arrays correct the expiry of a key, as Entry.on does.
SELECT tenant, kind, space, key, version, created_at_micros, updated_at_micros, due_at_micros, bytes, attributes,
       spent, CASE WHEN with_values AND spent <= ? THEN value END AS value
FROM (
  SELECT *, sum(cost) OVER (ORDER BY key) AS spent
  FROM (
    SELECT *, 128 + CASE WHEN with_values THEN bytes ELSE bytes - octet_length(value) END AS cost
    FROM queen.entries, (SELECT ?::boolean AS with_values) asked
    WHERE tenant = ? AND kind = ? AND space = ? AND key >= ? AND starts_with(key, ?) AND key > ?
      AND (?::text[] IS NULL OR key = ANY (?::text[]))
      AND coalesce(
        due_at_micros + CASE kind WHEN 'kv' THEN (?::bigint[])[width_bucket(updated_at_micros, ?::bigint[])] ELSE 0 END,
        9223372036854775807) BETWEEN ? AND ?
    ORDER BY key
    LIMIT ?) found) counted
WHERE spent - cost <= ?
ORDER BY key

-- name: count
-- A range of the primary key.
SELECT count(*) FROM queen.entries WHERE tenant = ? AND kind = ? AND space = ? AND starts_with(key, ?)

-- name: spaces
-- A range of the primary key.
SELECT space, entries FROM queen.entry_spaces WHERE tenant = ? AND kind = ? ORDER BY space LIMIT ?

-- name: to_remove
-- Walks the primary key of a tenant's entries of one kind.
SELECT tenant, kind, space, key, version, created_at_micros, updated_at_micros, due_at_micros, bytes, attributes,
       NULL::bytea AS value
FROM queen.entries
WHERE tenant = ? AND kind = ? AND (space, key) > (?, ?) AND starts_with(key, ?) AND version < ?
ORDER BY space, key
LIMIT ?

-- name: due
-- For each of some tenants the head of its range of entries_due, up to a number of rows and to the row that exceeds a
-- number of bytes. A timer needs its value to fire.
SELECT tenant, kind, space, key, version, created_at_micros, updated_at_micros, due_at_micros, bytes, attributes,
  CASE WHEN kind = 'timer' THEN value END AS value
FROM (
  SELECT found.*, sum(bytes) OVER (PARTITION BY tenant ORDER BY due_at_micros, version) - bytes AS before
  FROM unnest(?::uuid[]) AS asked (id),
  LATERAL (
    SELECT * FROM queen.entries
    WHERE tenant = asked.id AND kind = ? AND kind IN ('kv', 'timer', 'sqs') AND due_at_micros <= ?
    ORDER BY due_at_micros
    LIMIT ?) found) counted
WHERE before < ?
ORDER BY due_at_micros, version

-- name: stale_schedules
-- For each of some tenants, schedules that were stored before a time, from entries_schedules. Bounded like the
-- statement due.
SELECT tenant, kind, space, key, version, created_at_micros, updated_at_micros, due_at_micros, bytes, attributes, value
FROM (
  SELECT found.*, sum(bytes) OVER (PARTITION BY tenant ORDER BY version) - bytes AS before
  FROM unnest(?::uuid[]) AS asked (id),
  LATERAL (
    SELECT * FROM queen.entries
    WHERE tenant = asked.id AND kind = 'timer' AND strpos(attributes, '"schedule":{') > 0 AND updated_at_micros < ?
    LIMIT ?) found) counted
WHERE before < ?

-- name: next_due
-- One step of entries_due for each of some tenants.
SELECT asked.id AS tenant, due_at_micros
FROM unnest(?::uuid[]) AS asked (id),
LATERAL (
  SELECT due_at_micros FROM queen.entries
  WHERE tenant = asked.id AND kind = ? AND kind IN ('kv', 'timer', 'sqs') AND due_at_micros IS NOT NULL
  ORDER BY due_at_micros
  LIMIT 1) first

-- name: timer_partitions
-- A range of the primary key. Yields JSON strings, cut out as text: PostgreSQL's JSON types refuse some attributes.
SELECT DISTINCT substring(attributes FROM '"partition":("([^"\\]|\\.)*")') AS partition
FROM queen.entries
WHERE tenant = ? AND kind = 'timer' AND space = ?
ORDER BY 1
LIMIT ?

-- name: schedule_keys
-- A range of the primary key. No user's text can match: its quotes are escaped in the attributes.
SELECT key FROM queen.entries
WHERE tenant = ? AND kind = 'timer' AND space = ? AND key > ? AND strpos(attributes, '"schedule":{') > 0
ORDER BY key
LIMIT ?

-- name: skipping_schedules
-- A range of the primary key. No user's text can match: its quotes are escaped in the attributes.
SELECT tenant, kind, space, key, version, created_at_micros, updated_at_micros, due_at_micros, bytes, attributes,
       NULL::bytea AS value
FROM queen.entries
WHERE tenant = ? AND kind = 'timer'
  AND CASE WHEN strpos(attributes, '"streak":{') > 0 THEN substring(attributes FROM '"skips":([0-9]+)')::bigint END >= ?
ORDER BY space, key
LIMIT ?

-- name: timer_queues
-- A range of the primary key of entry_spaces, and the first row of entries_next_timer for each queue.
SELECT s.space, s.entries, next.due_at_micros
FROM queen.entry_spaces s
CROSS JOIN LATERAL (
  SELECT due_at_micros FROM queen.entries e
  WHERE e.tenant = s.tenant AND e.kind = 'timer' AND e.space = s.space
  ORDER BY due_at_micros LIMIT 1
) next
WHERE s.tenant = ? AND s.kind = 'timer'
ORDER BY next.due_at_micros, s.space
LIMIT ?

-- name: next_timers
-- Walks entries_next_timer upwards from a time and a key.
SELECT tenant, kind, space, key, version, created_at_micros, updated_at_micros, due_at_micros, bytes, attributes,
       NULL::bytea AS value
FROM queen.entries
WHERE tenant = ? AND kind = 'timer' AND space = ? AND (due_at_micros, key) > (?, ?)
ORDER BY due_at_micros, key
LIMIT ?
