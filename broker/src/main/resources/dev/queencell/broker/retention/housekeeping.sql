-- name: fold_dead_letters
-- Moves a bounded number of changes into the sums, by the primary keys; yields how many. Only this session writes the
-- sums, and a sum of zero has no row. Each change also counts for partition -1, its queue's total.
WITH taken AS (
  DELETE FROM queen.dead_letter_changes
  WHERE id = ANY (ARRAY(SELECT id FROM queen.dead_letter_changes ORDER BY id LIMIT ?))
  RETURNING *
), summed AS (
  SELECT queue_id, partition_id, sum(letters) + coalesce(min(s.old_letters), 0) AS letters,
    sum(bytes) + coalesce(min(s.old_bytes), 0) AS bytes
  FROM (SELECT queue_id, unnest(ARRAY[partition_id, -1]) AS partition_id, letters, bytes FROM taken) t
  LEFT JOIN LATERAL (
    SELECT letters AS old_letters, bytes AS old_bytes FROM queen.dead_letter_sums
    WHERE (queue_id, partition_id) = (t.queue_id, t.partition_id) LIMIT 1) s ON true
  GROUP BY queue_id, partition_id
), emptied AS (
  DELETE FROM queen.dead_letter_sums s USING summed n
  WHERE s.queue_id = ANY (ARRAY[n.queue_id]) AND s.partition_id = n.partition_id AND (n.letters, n.bytes) = (0, 0)
), kept AS (
  INSERT INTO queen.dead_letter_sums SELECT * FROM summed WHERE (letters, bytes) <> (0, 0)
  ON CONFLICT (queue_id, partition_id) DO UPDATE SET letters = excluded.letters, bytes = excluded.bytes
)
SELECT count(*) FROM taken;

-- name: former_partitions
-- A bounded number from the beginning of former_partitions_expiry.
DELETE FROM queen.former_partitions
WHERE ctid = ANY (ARRAY(
  SELECT ctid FROM queen.former_partitions WHERE expires_at < now() ORDER BY expires_at LIMIT ?));

-- name: entry_marks
-- Keeps the marks of a number of owners, by the primary key. The newest mark has the highest version.
DELETE FROM queen.entry_marks
WHERE epoch <= (SELECT epoch FROM queen.entry_marks ORDER BY epoch DESC OFFSET ? LIMIT 1);
