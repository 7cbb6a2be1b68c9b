-- Counts per bucket of time and key (a queue, a namespace, a task, or all in one), newest first: for each
-- queue of the scope a range of the primary keys of minutes, hours and days. An hour or a day counts whole if the span
-- touches it. One probe of its index on time spares the queues a table that has nothing in the span.
SELECT
  CASE ?1 WHEN 'queue' THEN q.name WHEN 'namespace' THEN q.namespace WHEN 'task' THEN q.task ELSE '' END AS key,
  m.minute / ?2::integer * ?2::integer AS bucket,
  sum(push_requests), sum(push_messages), sum(pops), sum(pop_messages), sum(pop_empty), sum(ack_requests),
  sum(ack_success), sum(ack_failed), sum(transactions), sum(conflated), sum(dead_letters),
  sum(partitions_created), sum(partitions_deleted), sum(retention_messages),
  sum(completed_retention_messages), sum(eviction_messages), sum(retention_events), sum(lag_millis),
  max(lag_millis_max), max(partition_count), max(parked), sum(failures)
FROM queen.queues q
CROSS JOIN LATERAL (
  SELECT * FROM queen.queue_minutes WHERE queue_id = q.id AND minute >= ?3 AND minute < ?4
  UNION ALL
  SELECT * FROM queen.queue_hours WHERE queue_id = q.id AND minute > ?3 - 60 AND minute < ?4
    AND (SELECT max(minute + 0) FROM queen.queue_hours WHERE minute + 0 < ?4) > ?3 - 60
  UNION ALL
  SELECT * FROM queen.queue_days WHERE queue_id = q.id AND minute > ?3 - 1440 AND minute < ?4
    AND (SELECT max(minute + 0) FROM queen.queue_days WHERE minute + 0 < ?4) > ?3 - 1440
) m
WHERE (?5::uuid IS NULL OR q.tenant = ?5::uuid)
  AND (?6::text IS NULL OR q.name = ?6::text)
  AND (?7::text IS NULL OR q.namespace = ?7::text)
  AND (?8::text IS NULL OR q.task = ?8::text)
GROUP BY 1, 2
ORDER BY 2 DESC, 1
LIMIT ?9
