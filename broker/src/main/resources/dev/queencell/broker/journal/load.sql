-- name: ids
-- The highest ids in use and the newest time given out; the owner counts on from here.
SELECT greatest((SELECT coalesce(max(id), 0) FROM queen.queues),
    (SELECT coalesce(max(queue_id), 0) FROM queen.queue_reclaims)) AS queue_id,
  greatest((SELECT coalesce(max(id), 0) FROM queen.partitions),
    (SELECT coalesce(max(partition_id), 0) FROM queen.reclaims)) AS partition_id,
  greatest((SELECT coalesce(max(id), 0) FROM queen.groups),
    (SELECT coalesce(max(group_id), 0) FROM queen.group_reclaims)) AS group_id,
  greatest(
    (SELECT told_micros FROM queen.safe_time),
    (SELECT coalesce(max(created_at_micros), 0) FROM queen.checkpoints),
    (SELECT coalesce(max(created_at_micros), 0) FROM queen.segments
      WHERE created_at_micros >= coalesce((SELECT max(created_at_micros) FROM queen.checkpoints), 0)))
    AS created_at_micros;

-- name: queues
SELECT id, tenant, name, namespace, task, options::text AS options_json,
  (extract(epoch FROM created_at) * 1000000)::bigint AS created_at_micros,
  bucket_max AS slot_max, hash_bucket_max AS hash_slot_max, awaited
FROM queen.queues;

-- name: groups
SELECT id, queue_id, name, registered, mode,
  coalesce(extract(epoch FROM subscribed_from) * 1000000, 0)::bigint AS subscribed_from_micros,
  conflation, seeded, (extract(epoch FROM created_at) * 1000000)::bigint AS created_at_micros
FROM queen.groups;

-- name: checkpoint
-- Before which instant every segment is counted in partitions.next_offset. Of several marks (see migration V12)
-- the oldest counts; without a mark segments may be of any age.
SELECT coalesce(min(created_at_micros), 0) FROM queen.checkpoints;

-- name: partitions
-- Rolls each checkpoint forward by the segments that came after it (BRIN on created_at_micros).
SELECT p.id, p.queue_id, p.name, p.created_at_micros, p.first_offset,
  coalesce(s.next_offset, p.next_offset) AS next_offset,
  least(p.segment_count + coalesce(s.segments, 0), 2147483647) AS segment_count,
  p.retained_bytes + coalesce(s.bytes, 0) AS retained_bytes,
  CASE WHEN p.first_offset < p.next_offset THEN p.oldest_at_micros
    ELSE coalesce(s.oldest_at_micros, 0) END AS oldest_at_micros,
  coalesce(s.newest_at_micros, p.newest_at_micros) AS newest_at_micros,
  p.sweep_due, s.partition_id IS NOT NULL AS rolled_forward
FROM queen.partitions p
LEFT JOIN (
  SELECT n.partition_id, max(n.base_offset + n.message_count) AS next_offset, count(*) AS segments,
    sum(octet_length(n.frames))::bigint AS bytes, min(n.created_at_micros) AS oldest_at_micros,
    max(n.created_at_micros) AS newest_at_micros
  FROM queen.segments n
  JOIN queen.partitions c ON c.id = n.partition_id
  WHERE n.created_at_micros >= ? AND n.base_offset >= c.next_offset
  GROUP BY n.partition_id
) s ON s.partition_id = p.id;

-- name: cursors
-- PostgreSQL's wall clock may have jumped back since: no lease is held for longer than one may be given.
SELECT partition_id, group_id, revision, committed, lease_high, lease_low, lease_end,
  least(?, greatest(0, extract(epoch FROM lease_until - now()) * 1000))::bigint AS lease_ms,
  attempts, attempt_base, retries
FROM queen.cursors;

-- name: open_messages
SELECT partition_id, group_id, message_offset, key_high, key_low, created_at_micros, opened_at_micros,
  lease_high, lease_low, leased, leased_at_micros, due_at_micros, deliveries, failures, first_delivered_micros,
  coalesce(octet_length(frame), 0) AS copy_bytes, deferred_until_micros IS NOT NULL AS deferred
FROM queen.open_messages;

-- name: rates
SELECT partition_id, group_id, rate_log FROM queen.cursors WHERE rate_log IS NOT NULL;

-- name: dead_letters
-- How many dead letters each partition has, and their size: the sums, and the changes that are not folded in yet.
SELECT queue_id, partition_id, sum(letters)::bigint AS count, sum(bytes)::bigint AS bytes
FROM (
  SELECT queue_id, partition_id, letters, bytes FROM queen.dead_letter_sums
  UNION ALL
  SELECT queue_id, partition_id, letters, bytes FROM queen.dead_letter_changes) parts
GROUP BY queue_id, partition_id
HAVING sum(letters) > 0;

-- name: trace_sums
SELECT tenant, bytes FROM queen.trace_sums;

-- name: default_retentions
-- At most one row for each tenant.
SELECT tenant, seconds FROM queen.default_retentions;
