-- Dead letters of a tenant, newest first (dead_letters_queue where a queue is named). Stops behind the row that
-- passes a number of bytes; sizes are known without reading. "found" counts the rows of the page without that stop.
SELECT id, queue_id, partition_id, queue_name, partition_name, group_name, message_offset, transaction_id,
  payload, error, signature, retry_count, failed_at_micros, trace_id, producer, headers, stored_bytes, found
FROM (
  SELECT d.id, d.queue_id, d.partition_id, q.name AS queue_name, p.name AS partition_name, d.group_name,
    d.message_offset, d.transaction_id, d.payload, d.error, d.signature, d.retry_count, d.trace_id, d.producer,
    d.headers, d.stored_bytes, count(*) OVER () AS found,
    (extract(epoch FROM d.failed_at) * 1000000)::bigint AS failed_at_micros,
    sum(d.stored_bytes) OVER (ORDER BY d.failed_at DESC, d.id DESC) - d.stored_bytes AS bytes_before
  FROM (
    SELECT d.*, queen.dead_letter_bytes(d.payload, d.headers, d.transaction_id, d.error) AS stored_bytes
    FROM queen.dead_letters d
    JOIN queen.queues q ON q.id = d.queue_id
    WHERE q.tenant = ?1 AND (?2::text IS NULL OR q.name = ?2) AND (?3::text IS NULL OR d.group_name = ?3)
      AND (?4::text IS NULL OR d.signature = ?4)
      AND (?8::text IS NULL OR strpos(lower(d.error), lower(?8)) > 0)
    ORDER BY d.failed_at DESC, d.id DESC
    LIMIT ?5 OFFSET ?6
  ) d
  JOIN queen.queues q ON q.id = d.queue_id
  LEFT JOIN queen.partitions p ON p.id = d.partition_id
) page
WHERE bytes_before < ?7
ORDER BY failed_at_micros DESC, id DESC
