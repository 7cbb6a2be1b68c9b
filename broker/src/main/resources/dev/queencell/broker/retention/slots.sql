-- name: load
-- The slots that hold something; the open one of a ring is the one being written.
SELECT bucket AS number, opened_at_micros, closed_at_micros
FROM queen.buckets
WHERE kind = ? AND bucket BETWEEN ? AND ?;

-- name: used
-- Whether there is anything in a slot; looks at one row.
SELECT EXISTS (SELECT FROM queen.%s_%d);

-- name: open
INSERT INTO queen.buckets (kind, bucket, opened_at_micros) VALUES (?, ?, ?);

-- name: close
UPDATE queen.buckets SET closed_at_micros = ? WHERE kind = ? AND bucket = ?;

-- name: scan
-- The partitions that have rows in a slot, from one on, with the last of these rows and the first offset that is
-- kept (null: the partition is gone). Steps from partition to partition in the slot's primary key, so that its
-- cost follows their number and not that of the segments.
WITH RECURSIVE step AS (
  (SELECT partition_id, 1 AS steps FROM queen.segments
    WHERE bucket = ? AND partition_id >= ? ORDER BY partition_id LIMIT 1)
  UNION ALL
  SELECT (SELECT s.partition_id FROM queen.segments s
      WHERE s.bucket = ? AND s.partition_id > step.partition_id ORDER BY s.partition_id LIMIT 1), steps + 1
  FROM step
  WHERE step.partition_id IS NOT NULL AND steps < ?
)
SELECT step.partition_id,
  (SELECT max(s.base_offset) FROM queen.segments s WHERE s.bucket = ? AND s.partition_id = step.partition_id)
    AS last_base,
  (SELECT p.first_offset FROM queen.partitions p WHERE p.id = step.partition_id) AS first_offset
FROM step
WHERE step.partition_id IS NOT NULL
ORDER BY step.partition_id;

-- name: move
-- Moves the rows that some partitions must keep from a slot to slot 0; a bounded number, oldest first, by primary key.
-- Ends after 2 MiB, since it writes them to the WAL.
WITH live AS (
  SELECT s.ctid, sum(s.bytes) OVER (ROWS UNBOUNDED PRECEDING) - s.bytes < 2097152 AS goes
  FROM unnest(?1::bigint[], ?2::bigint[]) AS p (id, first_offset)
  CROSS JOIN LATERAL (
    SELECT ctid, octet_length(frames) AS bytes FROM queen.segments_%1$d
    WHERE partition_id = p.id AND base_offset >= p.first_offset
    ORDER BY base_offset
    LIMIT ?3
  ) s
  LIMIT ?3
), gone AS (
  DELETE FROM queen.segments_%1$d WHERE ctid = ANY (ARRAY(SELECT ctid FROM live WHERE goes)) RETURNING *
)
INSERT INTO queen.segments_0 (partition_id, base_offset, message_count, codec, bucket, created_at_micros, frames)
SELECT partition_id, base_offset, message_count, codec, 0, created_at_micros, frames FROM gone;

-- name: next_xid
-- Every transaction that has ended lies below this one. Reads no table.
SELECT pg_snapshot_xmax(pg_current_snapshot())::text::bigint;

-- name: older_snapshot
-- Whether another session may not see all transactions below the given one. Every role sees these columns of every
-- session; autovacuum has no user. No lock.
SELECT EXISTS (
  SELECT FROM pg_stat_activity
  WHERE datname = current_database() AND pid <> pg_backend_pid() AND usesysid IS NOT NULL
    AND age(backend_xmin) > age(?::bigint::text::xid8::xid));

-- name: truncate
-- Both statements are one transaction. Locks only the child tables, so it blocks readers of the slot, but no writer of
-- the parent tables.
TRUNCATE %s;
DELETE FROM queen.buckets WHERE kind = ? AND bucket = ?;
