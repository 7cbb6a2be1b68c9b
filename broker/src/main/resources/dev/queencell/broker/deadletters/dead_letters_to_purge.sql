-- Some of a queue's dead letters that were filed up to an instant, oldest first (dead_letters_queue).
SELECT d.id, d.queue_id, d.partition_id, queen.dead_letter_bytes(d.payload, d.headers, d.transaction_id, d.error) AS stored_bytes
FROM queen.dead_letters d
JOIN queen.queues q ON q.id = d.queue_id
WHERE q.tenant = ?1 AND q.name = ?2 AND (?3::text IS NULL OR d.group_name = ?3)
  AND (?4::text IS NULL OR d.signature = ?4) AND d.failed_at <= ?5
ORDER BY d.failed_at, d.id
LIMIT ?6
