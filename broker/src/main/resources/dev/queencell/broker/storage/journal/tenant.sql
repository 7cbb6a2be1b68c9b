-- name: queues
-- A range of the index on the queues' names for each tenant.
SELECT id, tenant, name, namespace, task, options::text AS options,
  (extract(epoch FROM created_at) * 1000000)::bigint AS created_at_micros,
  bucket_min, bucket_max, hash_bucket_min, hash_bucket_max, awaited,
  (SELECT state FROM queen.saved_queues WHERE queue_id = id) AS saved, paged.state AS paging, paged.times
FROM queen.queues LEFT JOIN LATERAL (
  SELECT state, times FROM queen.paged_queues WHERE queue_id = id ORDER BY generation DESC LIMIT 1) paged ON true
WHERE tenant = ANY (?::uuid[])
ORDER BY id;

-- name: groups
-- A range of the index on the groups' names for each queue.
SELECT id, queue_id, name, registered, mode,
  coalesce(extract(epoch FROM subscribed_from) * 1000000, 0)::bigint AS subscribed_from_micros,
  conflation, chose_jobs, seeded, (extract(epoch FROM created_at) * 1000000)::bigint AS created_at_micros
FROM queen.groups
WHERE queue_id = ANY (?::bigint[]);

-- name: partitions
-- A range of partitions_loaded for each queue.
SELECT id, queue_id, name, created_at_micros, first_offset, next_offset, segment_count, retained_bytes,
  CASE WHEN first_offset < next_offset THEN oldest_at_micros ELSE 0 END AS oldest_at_micros, newest_at_micros, sweep_due,
  idle_offset, last_due_micros
FROM queen.partitions
WHERE queue_id = ANY (?::bigint[]) AND paged_epoch IS NULL;

-- name: cursors
-- By primary key.
SELECT partition_id, group_id, revision, committed, lease_high, lease_low, lease_end,
  coalesce(extract(epoch FROM lease_until) * 1000000, 0)::bigint AS lease_until_micros,
  attempts, attempt_base, retries, rate_log, unanswered, singly_up_to, singly_after_failure, retry_at_micros
FROM queen.cursors
WHERE partition_id = ANY (?::bigint[]);

-- name: open_messages
-- A range of the primary key for each partition.
SELECT partition_id, group_id, message_offset, key_high, key_low, created_at_micros, opened_at_micros,
  lease_high, lease_low, leased, leased_at_micros, due_at_micros, deliveries, failures, first_delivered_micros,
  unanswered, lease_size, alone,
  coalesce(octet_length(frame), 0) AS copy_bytes, deferred_until_micros IS NOT NULL AS deferred
FROM queen.open_messages
WHERE partition_id = ANY (?::bigint[]);

-- name: dead_letters
-- How many dead letters each partition has, and their size: the sums by primary key, and the changes that are not
-- folded in yet. The paged-out partitions of a queue count together, as partition 0: the queue's total (the row of
-- partition -1) less the partitions in partitions_loaded.
WITH loaded AS (
  SELECT s.*
  FROM unnest(?1::bigint[]) AS q (id),
    LATERAL (
      SELECT id FROM queen.partitions
      WHERE queue_id = q.id AND paged_epoch IS NULL AND EXISTS (SELECT FROM queen.dead_letter_sums WHERE queue_id = q.id)
      OFFSET 0) p,
    LATERAL (SELECT * FROM queen.dead_letter_sums WHERE queue_id = q.id AND partition_id = p.id LIMIT 1) s
)
SELECT queue_id, partition_id, sum(letters)::bigint AS count, sum(bytes)::bigint AS bytes
FROM (
  SELECT queue_id, partition_id, letters, bytes FROM loaded
  UNION ALL
  SELECT queue_id, 0, -letters, -bytes FROM loaded
  UNION ALL
  SELECT queue_id, 0, letters, bytes FROM queen.dead_letter_sums WHERE queue_id = ANY (?1::bigint[]) AND partition_id = -1
  UNION ALL
  SELECT queue_id,
    CASE WHEN (SELECT paged_epoch IS NULL FROM queen.partitions WHERE id = partition_id LIMIT 1) THEN partition_id ELSE 0 END,
    letters, bytes
  FROM queen.dead_letter_changes WHERE queue_id = ANY (?1::bigint[])) parts
GROUP BY 1, 2 HAVING sum(letters) > 0;

-- name: former_ids
-- A range of the primary key for each tenant. The order of the UUIDs is that of their queues' and partitions' numbers.
SELECT tenant, former_id, partition_id
FROM queen.former_partitions
WHERE tenant = ANY (?::uuid[]) AND expires_at > now()
ORDER BY tenant, former_id;
