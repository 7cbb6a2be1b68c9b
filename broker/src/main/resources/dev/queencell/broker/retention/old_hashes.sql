-- name: partitions
-- The next partitions that have transaction keys in bucket 0, one step of its primary key each. With each comes the
-- time before which its keys are old: its queue's window before an instant. Null where its first key is younger.
WITH RECURSIVE step AS (
  (SELECT partition_id, created_at_micros, 1 AS steps FROM queen.transaction_hashes_0
    WHERE partition_id > ?1 ORDER BY partition_id, base_offset LIMIT 1)
  UNION ALL
  SELECT next.*, steps + 1
  FROM step, LATERAL (
    SELECT partition_id, created_at_micros FROM queen.transaction_hashes_0
    WHERE partition_id > step.partition_id ORDER BY partition_id, base_offset LIMIT 1) next
  WHERE steps < ?2
)
SELECT partition_id AS id, CASE WHEN step.created_at_micros < q.micros THEN q.micros END AS before_micros
FROM step
LEFT JOIN LATERAL (
  SELECT ?3::bigint - coalesce((options ->> 'dedupWindowSeconds')::bigint, 0) * 1000000 AS micros
  FROM queen.queues
  WHERE id = (SELECT queue_id FROM queen.partitions WHERE id = step.partition_id)
  LIMIT 1) q ON true
ORDER BY partition_id;

-- name: delete
-- Deletes the first rows of a partition as far as they are old, up to a number of rows and to the row that exceeds a
-- number of bytes; yields how many. Their keys leave the index too, unless they came again. Primary keys.
WITH gone AS (
  DELETE FROM queen.transaction_hashes_0
  WHERE ctid = ANY (ARRAY(
    SELECT ctid
    FROM (
      SELECT ctid, created_at_micros,
        sum(octet_length(hashes)) OVER (ORDER BY base_offset) - octet_length(hashes) AS bytes_before
      FROM queen.transaction_hashes_0
      WHERE partition_id = ?1
      ORDER BY base_offset
      LIMIT ?3) head
    WHERE created_at_micros < ?2 AND bytes_before < ?4))
  RETURNING partition_id, created_at_micros, hashes
), unindexed AS (
  DELETE FROM queen.transaction_keys_0
  WHERE ctid = ANY (ARRAY(
    SELECT (SELECT ctid FROM queen.transaction_keys_0 k
      WHERE k.partition_id = g.partition_id AND k.key = substring(g.hashes FROM at FOR 16)
        AND k.created_at_micros <= g.created_at_micros)
    FROM gone g, generate_series(1, octet_length(g.hashes), 16) AS at))
)
SELECT count(*) FROM gone;
