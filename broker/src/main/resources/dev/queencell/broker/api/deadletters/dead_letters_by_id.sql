-- Some dead letters of a tenant, by primary key, newest first.
SELECT d.id, d.queue_id, d.partition_id, q.name AS queue_name, p.name AS partition_name, d.group_name,
  d.message_offset, d.transaction_id, d.payload, d.error, d.signature, d.retry_count,
  (extract(epoch FROM d.failed_at) * 1000000)::bigint AS failed_at_micros, d.trace_id, d.producer, d.headers,
  queen.dead_letter_bytes(d.payload, d.headers, d.transaction_id, d.error) AS stored_bytes
FROM queen.dead_letters d
JOIN queen.queues q ON q.id = d.queue_id
LEFT JOIN queen.partitions p ON p.id = d.partition_id
WHERE d.id = ANY (?::uuid[]) AND q.tenant = ?
ORDER BY d.failed_at DESC, d.id DESC
