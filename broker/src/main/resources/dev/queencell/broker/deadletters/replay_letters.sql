-- The next dead letters of a replay job, oldest first (dead_letters_queue). Stops behind the row that passes a
-- number of bytes; sizes are known without reading.
SELECT d.id, d.failed_at, d.partition_id, p.name AS partition_name, d.payload, d.trace_id, d.producer, d.headers,
  d.bytes AS stored_bytes
FROM (
  SELECT *, sum(bytes) OVER (ORDER BY failed_at, id) - bytes AS bytes_before
  FROM (
    SELECT id, failed_at, partition_id, payload, trace_id, producer, headers,
      queen.dead_letter_bytes(payload, headers, transaction_id, error) AS bytes
    FROM queen.dead_letters
    WHERE queue_id = ?1 AND (?2::text IS NULL OR group_name = ?2) AND (?3::text IS NULL OR signature = ?3)
      AND group_name <> '__timer__'
      AND (failed_at, id) > (?4, ?5) AND (failed_at, id) <= (?6, ?7)
    ORDER BY failed_at, id
    LIMIT ?8
  ) oldest
) d
LEFT JOIN queen.partitions p ON p.id = d.partition_id
WHERE d.bytes_before < ?9
ORDER BY d.failed_at, d.id
