-- name: read
-- One step of the primary key for each key. Only key-value operations need the values. The smallest values come first,
-- up to a number of bytes; a large value that is left out is not fetched from its TOAST table.
SELECT e.tenant, e.kind, e.space, e.key, version, created_at_micros, updated_at_micros, due_at_micros, bytes, attributes,
       CASE WHEN e.kind = 'kv' AND sum(bytes) FILTER (WHERE e.kind = 'kv') OVER (ORDER BY bytes ROWS UNBOUNDED PRECEDING) - bytes < ?::bigint
         THEN value END AS value
FROM unnest(?::uuid[], ?::text[], ?::text[], ?::text[]) AS n (tenant, kind, space, key), LATERAL (
  SELECT tenant, kind, space, key, version, created_at_micros, updated_at_micros, due_at_micros, bytes, attributes, value
  FROM queen.entries
  WHERE (tenant, kind, space, key) = (n.tenant, n.kind, n.space, n.key)
  ORDER BY generation DESC
  LIMIT 1) e

-- name: queues_of_timers
-- A range of the primary key of entry_spaces.
SELECT space AS key, space AS name FROM queen.entry_spaces
WHERE tenant = ? AND kind = 'timer' AND space > ? AND entries > 0
ORDER BY space
LIMIT ?

-- name: partitions_of_timers
-- A range of the primary key. Yields JSON strings, cut out as text: PostgreSQL's JSON types refuse some attributes.
SELECT key, substring(attributes FROM '"partition":("([^"\\]|\\.)*")') AS partition
FROM queen.entries
WHERE tenant = ? AND kind = 'timer' AND space = ? AND key > ?
ORDER BY key
LIMIT ?

-- name: sums
-- Reads all spaces, once in a term.
SELECT tenant, kind, sum(entries)::bigint AS entries, sum(bytes)::bigint AS bytes
FROM queen.entry_spaces
GROUP BY tenant, kind

-- name: last_version
SELECT coalesce(max(version), 0) FROM queen.entry_marks
