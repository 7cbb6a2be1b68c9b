-- name: out
-- Reads the primary key backwards to each row's newest version. Writes the partition's checkpoint too.
UPDATE queen.partitions p
SET first_offset = n.first_offset, next_offset = n.next_offset, segment_count = n.segment_count,
  retained_bytes = n.retained_bytes, oldest_at_micros = n.oldest_at_micros, newest_at_micros = n.newest_at_micros,
  sweep_due = n.sweep_due, idle_offset = n.next_offset, paged_epoch = n.epoch, paged_used_micros = n.used_micros,
  paged_due_micros = nullif(n.due_micros, 0), paged_last_due_micros = nullif(n.last_due_micros, 0),
  last_due_micros = n.last_due_micros, paged_deferred_rows = nullif(n.deferred_rows, 0),
  paged_deferred_bytes = nullif(n.deferred_bytes, 0), paged_outliving = nullif(n.outliving, 0),
  paged_ready = n.is_ready, paged_written_micros = greatest(p.created_at_micros, n.newest_at_micros),
  paged_oldest_micros = CASE WHEN n.first_offset < n.next_offset THEN n.oldest_at_micros END,
  generation = queen.next_generation(p.generation, p.ctid)
FROM unnest(?::bigint[], ?::bigint[], ?::bigint[], ?::integer[], ?::bigint[], ?::bigint[], ?::bigint[], ?::boolean[],
    ?::bigint[], ?::bigint[], ?::bigint[], ?::bigint[], ?::integer[], ?::bigint[], ?::integer[], ?::boolean[])
  AS n (id, first_offset, next_offset, segment_count, retained_bytes, oldest_at_micros, newest_at_micros, sweep_due,
    epoch, used_micros, due_micros, last_due_micros, deferred_rows, deferred_bytes, outliving, is_ready)
WHERE p.ctid = (SELECT ctid FROM queen.partitions WHERE id = n.id ORDER BY generation DESC LIMIT 1);

-- name: in
-- The same index.
UPDATE queen.partitions p
SET paged_epoch = NULL, paged_written_micros = NULL, paged_oldest_micros = NULL, paged_used_micros = NULL,
  paged_due_micros = NULL, paged_last_due_micros = NULL, paged_deferred_rows = NULL, paged_deferred_bytes = NULL,
  paged_outliving = NULL, generation = queen.next_generation(p.generation, p.ctid)
FROM unnest(?::bigint[]) AS n (id)
WHERE p.ctid = (SELECT ctid FROM queen.partitions WHERE id = n.id ORDER BY generation DESC LIMIT 1);

-- name: idle
-- The same index.
UPDATE queen.partitions p
SET idle_offset = greatest(p.idle_offset, n.next_offset), generation = queen.next_generation(p.generation, p.ctid)
FROM unnest(?::bigint[], ?::bigint[]) AS n (id, next_offset)
WHERE p.ctid = (SELECT ctid FROM queen.partitions WHERE id = n.id ORDER BY generation DESC LIMIT 1);

-- name: last_due
-- The same index.
UPDATE queen.partitions p
SET last_due_micros = n.due_micros, generation = queen.next_generation(p.generation, p.ctid)
FROM unnest(?::bigint[], ?::bigint[]) AS n (id, due_micros)
WHERE p.ctid = (SELECT ctid FROM queen.partitions WHERE id = n.id ORDER BY generation DESC LIMIT 1);

-- name: write_states
-- Reads the primary key backwards to each row's newest version, and inserts the rows that are missing.
WITH n AS MATERIALIZED (
  SELECT queue_id, state, times::bigint[],
    (SELECT ctid FROM queen.paged_queues WHERE queue_id = sent.queue_id ORDER BY generation DESC LIMIT 1) AS place
  FROM unnest(?::bigint[], ?::bytea[], ?::text[]) AS sent (queue_id, state, times)
), changed AS (
  UPDATE queen.paged_queues p
  SET state = n.state, times = n.times, generation = queen.next_generation(p.generation, p.ctid)
  FROM n WHERE p.ctid = n.place
)
INSERT INTO queen.paged_queues (queue_id, state, times) SELECT queue_id, state, times FROM n WHERE place IS NULL;

-- name: named
-- One step of the unique index for each name.
SELECT p.* FROM unnest(?::bigint[], ?::text[]) AS n (queue_id, name), LATERAL (
  SELECT * FROM queen.partitions WHERE queue_id = n.queue_id AND name = n.name ORDER BY generation DESC LIMIT 1) p;

-- name: numbered
-- One step of the primary key for each number.
SELECT p.* FROM unnest(?::bigint[]) AS n (id), LATERAL (
  SELECT * FROM queen.partitions WHERE id = n.id ORDER BY generation DESC LIMIT 1) p;

-- name: by_name
-- A range of the unique index.
SELECT * FROM queen.partitions WHERE queue_id = ? AND name > ? ORDER BY name LIMIT ?;

-- name: by_write
-- A range of partitions_by_write.
SELECT * FROM queen.partitions
WHERE queue_id = ? AND paged_written_micros IS NOT NULL AND (paged_written_micros, name) > (?, ?::text)
ORDER BY paged_written_micros, name LIMIT ?;

-- name: by_write_back
-- The same backwards.
SELECT * FROM queen.partitions
WHERE queue_id = ? AND paged_written_micros IS NOT NULL AND (paged_written_micros, name) < (?, ?::text)
ORDER BY paged_written_micros DESC, name DESC LIMIT ?;

-- name: by_oldest
-- A range of partitions_by_oldest.
SELECT * FROM queen.partitions
WHERE queue_id = ? AND paged_oldest_micros IS NOT NULL AND (paged_oldest_micros, name) > (?, ?::text)
ORDER BY paged_oldest_micros, name LIMIT ?;

-- name: by_use
-- A range of partitions_by_use.
SELECT * FROM queen.partitions
WHERE queue_id = ? AND paged_used_micros IS NOT NULL AND paged_oldest_micros IS NULL
  AND (paged_used_micros, name) > (?, ?::text)
ORDER BY paged_used_micros, name LIMIT ?;

-- name: by_due
-- A range of partitions_by_due.
SELECT * FROM queen.partitions
WHERE queue_id = ? AND paged_due_micros IS NOT NULL AND (paged_due_micros, name) > (?, ?::text)
ORDER BY paged_due_micros, name LIMIT ?;

-- name: by_last_due
-- A range of partitions_by_last_due.
SELECT * FROM queen.partitions
WHERE queue_id = ? AND paged_last_due_micros IS NOT NULL AND (paged_last_due_micros, name) > (?, ?::text)
ORDER BY paged_last_due_micros, name LIMIT ?;

-- name: candidates
-- Merges two ranges of partitions_by_turn, and stops at the first of its two limits. Given a group, it reads the
-- primary key of cursors backwards for each partition.
SELECT * FROM (
  SELECT *, row_number() OVER (ORDER BY turn ROWS CURRENT ROW) AS scanned FROM (
    (SELECT *, id + 0 AS turn FROM queen.partitions
      WHERE queue_id = ?1 AND paged_epoch IS NOT NULL AND paged_ready AND id + 0 > ?2 ORDER BY turn LIMIT ?5)
    UNION ALL
    (SELECT *, id + 0 AS turn FROM queen.partitions
      WHERE queue_id = ?1 AND paged_epoch IS NOT NULL AND NOT paged_ready AND id + 0 > ?2 AND ?4 ORDER BY turn LIMIT ?5)
    ORDER BY turn LIMIT ?5) merged) numbered
WHERE scanned = ?5 OR (paged_written_micros >= ?3 AND (?7::bigint = 0 OR paged_epoch < ?8 OR paged_deferred_rows IS NOT NULL
  OR next_offset - 1 > coalesce((SELECT committed FROM queen.cursors
    WHERE partition_id = numbered.id AND group_id = ?7 ORDER BY generation DESC LIMIT 1), -1)))
ORDER BY turn LIMIT ?6;

-- name: sum
-- A range of partitions_by_write. is_summed is null for an empty partition. The bytes follow StoredSize in the broker.
SELECT count(*) AS scanned,
  count(*) FILTER (WHERE is_summed) AS partitions,
  sum(messages) FILTER (WHERE is_summed) AS messages,
  sum(retained_bytes + row_bytes
    + trunc((row_bytes + messages * ?9::bigint) * (?10::bigint::float8 / greatest(?10::bigint, span_micros, 1)))::bigint
  ) FILTER (WHERE is_summed) AS bytes,
  coalesce(array_agg(id) FILTER (WHERE NOT is_summed), '{}') AS other_ids,
  max(paged_written_micros) AS last_micros,
  (array_agg(name ORDER BY paged_written_micros, name))[count(*)] AS last_name
FROM (
  SELECT id, name, paged_written_micros, retained_bytes, next_offset - first_offset AS messages,
    segment_count * ?8::bigint AS row_bytes, newest_at_micros - oldest_at_micros AS span_micros,
    CASE WHEN paged_epoch < ?5 THEN NULL WHEN paged_deferred_rows > 0 THEN false
      WHEN first_offset < next_offset THEN paged_epoch < ?6 AND oldest_at_micros >= ?7 END AS is_summed
  FROM queen.partitions
  WHERE queue_id = ?1 AND paged_written_micros IS NOT NULL AND (paged_written_micros, name) > (?2, ?3::text)
  ORDER BY paged_written_micros, name LIMIT ?4) page;

-- name: open_messages
-- A range of the primary key for each cursor.
SELECT found.* FROM unnest(?::bigint[]) AS p (id), unnest(?::bigint[]) AS g (id), LATERAL (
  SELECT partition_id, group_id, message_offset, key_high, key_low, created_at_micros, opened_at_micros,
    lease_high, lease_low, leased, leased_at_micros, due_at_micros, deliveries, failures, first_delivered_micros,
    unanswered, lease_size, alone,
    coalesce(octet_length(frame), 0) AS copy_bytes, deferred_until_micros IS NOT NULL AS deferred
  FROM queen.open_messages WHERE partition_id = p.id AND group_id = g.id OFFSET 0) found;

-- name: dead_letters
-- The sums by primary key, and the changes that are not folded in yet.
SELECT partition_id, sum(letters)::bigint FROM (
  SELECT partition_id, letters FROM queen.dead_letter_sums WHERE queue_id = ?1 AND partition_id = ANY (?2::bigint[])
  UNION ALL
  SELECT partition_id, letters FROM queen.dead_letter_changes WHERE queue_id = ?1 AND partition_id = ANY (?2::bigint[])) parts
GROUP BY partition_id;

-- name: count_loaded
-- A range of partitions_loaded.
SELECT count(*) FROM queen.partitions WHERE queue_id = ? AND paged_epoch IS NULL;
