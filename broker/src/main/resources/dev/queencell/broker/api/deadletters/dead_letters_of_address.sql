-- The dead letters of one message, of every group, newest first (dead_letters_address).
SELECT d.id, d.queue_id, d.partition_id, queen.dead_letter_bytes(d.payload, d.headers, d.transaction_id, d.error) AS stored_bytes
FROM queen.dead_letters d
JOIN queen.queues q ON q.id = d.queue_id
WHERE d.partition_id = ? AND sha256(d.transaction_id) = sha256(?) AND d.queue_id = ? AND q.tenant = ?
ORDER BY d.failed_at DESC, d.id DESC
