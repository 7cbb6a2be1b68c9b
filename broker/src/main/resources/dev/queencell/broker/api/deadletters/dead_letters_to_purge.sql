-- Some of a queue's dead letters that were stored up to an instant, oldest first (dead_letters_queue).
SELECT id, queue_id, partition_id, queen.dead_letter_bytes(payload, headers, transaction_id, error) AS stored_bytes
FROM queen.dead_letters
WHERE queue_id = (SELECT id FROM queen.queues WHERE tenant = ?1 AND name = ?2)
  AND (?3::text IS NULL OR group_name = ?3) AND (?4::text IS NULL OR signature = ?4) AND failed_at <= ?5
ORDER BY failed_at, id
LIMIT ?6
