-- The next dead letters of a replay job, oldest first (dead_letters_queue). Stops behind the row that passes a
-- number of bytes; sizes are known without reading.
SELECT d.id, d.failed_at, d.partition_id, p.name AS partition_name, d.payload, d.trace_id, d.producer
FROM (
  SELECT *, sum(octet_length(payload)::bigint) OVER (ORDER BY failed_at, id) - octet_length(payload) AS bytes_before
  FROM (
    SELECT id, failed_at, partition_id, payload, trace_id, producer
    FROM queen.dead_letters
    WHERE queue_id = ? AND (?::text IS NULL OR group_name = ?) AND (?::text IS NULL OR signature = ?)
      AND group_name <> '__timer__'
      AND (failed_at, id) > (?, ?) AND (failed_at, id) <= (?, ?)
    ORDER BY failed_at, id
    LIMIT ?
  ) oldest
) d
LEFT JOIN queen.partitions p ON p.id = d.partition_id
WHERE d.bytes_before < ?
ORDER BY d.failed_at, d.id
