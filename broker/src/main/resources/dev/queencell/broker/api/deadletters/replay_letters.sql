-- The next dead letters of a replay job up to the end of a window, oldest first (dead_letters_queue). Stops after the row
-- that exceeds a number of bytes; sizes need no read of the payload. Siblings are the later dead letters of the same
-- message that the job covers (dead_letters_message).
SELECT d.id, d.failed_at, d.partition_id, p.name AS partition_name, d.payload, d.trace_id, d.producer, d.headers,
  d.bytes AS stored_bytes,
  d.queue_id, coalesce(siblings.ids, '{}') AS sibling_ids, coalesce(siblings.bytes, '{}') AS sibling_bytes
FROM (
  SELECT *, sum(bytes) OVER (ORDER BY failed_at, id) - bytes AS bytes_before
  FROM (
    SELECT id, failed_at, queue_id, partition_id, message_offset, payload, trace_id, producer, headers,
      queen.dead_letter_bytes(payload, headers, transaction_id, error) AS bytes
    FROM queen.dead_letters
    WHERE queue_id = ?1 AND (?2::text IS NULL OR group_name = ?2) AND (?3::text IS NULL OR signature = ?3)
      AND group_name <> '__timer__'
      AND (failed_at, id) > (?4, ?5) AND (failed_at, id) <= (?11, ?12)
      AND (?10::text IS NULL OR strpos(lower(error), lower(?10)) > 0)
    ORDER BY failed_at, id
    LIMIT ?8
  ) oldest
) d
CROSS JOIN LATERAL (
  SELECT array_agg(s.id) AS ids,
    array_agg(queen.dead_letter_bytes(s.payload, s.headers, s.transaction_id, s.error)::bigint) AS bytes
  FROM queen.dead_letters s
  WHERE (s.partition_id, s.message_offset) = (d.partition_id, d.message_offset)
    AND (?2::text IS NULL OR s.group_name = ?2) AND (?3::text IS NULL OR s.signature = ?3)
    AND (s.failed_at, s.id) > (d.failed_at, d.id) AND (s.failed_at, s.id) <= (?6, ?7)
    AND (?10::text IS NULL OR strpos(lower(s.error), lower(?10)) > 0)
) siblings
LEFT JOIN queen.partitions p ON p.id = d.partition_id
WHERE d.bytes_before < ?9
ORDER BY d.failed_at, d.id
