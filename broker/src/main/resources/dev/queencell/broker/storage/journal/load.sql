-- name: ids
-- The highest ids in use; the owner allocates new ones above them.
SELECT greatest((SELECT coalesce(max(id), 0) FROM queen.queues),
    (SELECT coalesce(max(queue_id), 0) FROM queen.queue_reclaims)) AS queue_id,
  greatest((SELECT coalesce(max(id), 0) FROM queen.partitions),
    (SELECT coalesce(max(partition_id), 0) FROM queen.reclaims)) AS partition_id,
  greatest((SELECT coalesce(max(id), 0) FROM queen.groups),
    (SELECT coalesce(max(group_id), 0) FROM queen.group_reclaims)) AS group_id;

-- name: time
-- The newest timestamp issued is that of a segment, a checkpoint, a safe time or an entry.
SELECT boot_id, base_micros, base_nanos, periods, version_lead,
  greatest(
    told_micros,
    (SELECT max(version) FROM queen.entry_marks) - version_lead,
    (SELECT coalesce(max(created_at_micros), 0) FROM queen.checkpoints),
    (SELECT coalesce(max(created_at_micros), 0) FROM queen.segments
      WHERE created_at_micros >= coalesce((SELECT max(created_at_micros) FROM queen.checkpoints), 0)))
    AS newest_micros,
  (extract(epoch FROM clock_timestamp()) * 1000000)::bigint AS database_micros
FROM queen.clock, queen.safe_time;

-- name: tenants
-- Each tenant with queues, and its summary in the order of TenantSummary's components; NULLs without one. Reads the
-- whole index on the queues' names, which up to 45 queues a tenant is cheaper than a step of it for each tenant.
SELECT tenant, wake_at_micros, heap_bytes, queues, partitions, groups, messages, pending, stored_bytes, fingerprint,
  backlog, dormant_at_micros, troubled_groups, dead_letters, dead_letter_bytes, deepest_queue, deepest_letters,
  queues_with_pending, leases, leased_messages, target_due_micros
FROM (SELECT DISTINCT tenant FROM queen.queues) stored
LEFT JOIN queen.absent_tenants USING (tenant);

-- name: checkpoint
-- Before which instant every segment is counted in partitions.next_offset. Of several marks (see migration V12)
-- the oldest counts; without a mark segments may be of any age.
SELECT coalesce(min(created_at_micros), 0) FROM queen.checkpoints;

-- name: rolled_forward
-- Rolls checkpoints forward by the segments that came after them (BRIN on created_at_micros).
SELECT p.id, p.first_offset, max(s.base_offset + s.message_count) AS next_offset,
  least(p.segment_count + count(*), 2147483647) AS segment_count,
  p.retained_bytes + sum(octet_length(s.frames))::bigint AS retained_bytes,
  CASE WHEN p.first_offset < p.next_offset THEN p.oldest_at_micros ELSE min(s.created_at_micros) END AS oldest_at_micros,
  max(s.created_at_micros) AS newest_at_micros, p.sweep_due
FROM queen.segments s,
-- The limit keeps the planner from reading all partitions.
LATERAL (SELECT * FROM queen.partitions WHERE id = s.partition_id LIMIT 1) p
WHERE s.created_at_micros >= ? AND s.base_offset >= p.next_offset
GROUP BY p.id, p.queue_id, p.first_offset, p.next_offset, p.segment_count, p.retained_bytes, p.oldest_at_micros, p.sweep_due
HAVING EXISTS (SELECT FROM queen.queues WHERE id = p.queue_id);

-- name: trace_sums
SELECT tenant, bytes FROM queen.trace_sums;

-- name: limits
-- At most one row for each tenant.
SELECT tenant, limits::text FROM queen.tenant_limits;
