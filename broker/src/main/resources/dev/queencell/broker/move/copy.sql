-- name: hold_slots
-- TRUNCATE would take rows from under a snapshot. Writers don't wait for this lock.
LOCK queen.segments, queen.transaction_hashes, queen.queue_minutes, queen.queue_hours, queen.queue_days
  IN ACCESS SHARE MODE;

-- name: now
SELECT (extract(epoch FROM now()) * 1000000)::bigint;

-- name: out
COPY (SELECT %2$s FROM queen.%1$s t WHERE %3$s) TO STDOUT (FORMAT binary)

-- name: stage
CREATE TEMPORARY TABLE in_%1$s ON COMMIT DROP AS SELECT %2$s FROM queen.%1$s WITH NO DATA;

-- name: in
COPY in_%s FROM STDIN (FORMAT binary)

-- name: analyze
ANALYZE in_%s;

-- name: highest_partition
SELECT coalesce(max(id), 0) FROM in_partitions;

-- name: number
-- The numbers of queues, partitions or groups in this cell.
CREATE TEMPORARY TABLE new_%1$s (former bigint PRIMARY KEY, id bigint NOT NULL) ON COMMIT DROP;
INSERT INTO new_%1$s SELECT id, ? + row_number() OVER (ORDER BY id) FROM in_%1$s;
ANALYZE new_%1$s;

-- name: adjust
-- The ids of partitions on the wire, as PartitionId makes them.
CREATE TEMPORARY TABLE new_uuids (former uuid PRIMARY KEY, id uuid NOT NULL) ON COMMIT DROP;
INSERT INTO new_uuids
SELECT (lpad(to_hex(q.former), 12, '0') || '80008' || lpad(to_hex(p.former), 15, '0'))::uuid,
  (lpad(to_hex(q.id), 12, '0') || '80008' || lpad(to_hex(p.id), 15, '0'))::uuid
FROM in_partitions i JOIN new_partitions p ON p.former = i.id JOIN new_queues q ON q.former = i.queue_id;
INSERT INTO in_former_partitions (tenant, former_id, partition_id, expires_at)
SELECT current_setting('queen.tenant')::uuid, former, former, now() + interval '7 days' FROM new_uuids;
-- This cell's checkpoint mark says nothing of the segments that come: their partitions must count all of them.
UPDATE in_partitions p
SET next_offset = s.next_offset, segment_count = least(p.segment_count + s.segments, 2147483647),
  retained_bytes = p.retained_bytes + s.bytes, newest_at_micros = s.newest,
  oldest_at_micros = CASE WHEN p.first_offset < p.next_offset THEN p.oldest_at_micros ELSE s.oldest END
FROM (
  SELECT n.partition_id, max(n.base_offset + n.message_count) AS next_offset, count(*) AS segments,
    sum(octet_length(n.frames)) AS bytes, min(n.created_at_micros) AS oldest, max(n.created_at_micros) AS newest
  FROM in_segments n JOIN in_partitions c ON c.id = n.partition_id AND n.base_offset >= c.next_offset
  GROUP BY n.partition_id
) s
WHERE s.partition_id = p.id;
-- Deleted groups leave their cursors for a while.
DELETE FROM in_cursors c WHERE NOT EXISTS (SELECT FROM new_groups WHERE former = c.group_id);
DELETE FROM in_open_messages o WHERE NOT EXISTS (SELECT FROM new_groups WHERE former = o.group_id);

-- name: adjust_streams
-- The space of stream state is the number of its partition; a deleted partition leaves its state for a while.
DELETE FROM in_%1$s e WHERE kind = 'stream' AND NOT EXISTS (SELECT FROM new_partitions WHERE former::text = e.space);
UPDATE in_%1$s e SET space = p.id::text FROM new_partitions p WHERE e.kind = 'stream' AND p.former::text = e.space;

-- name: new_number
coalesce((SELECT n.id FROM new_%s n WHERE n.former = t.%s), 0)

-- name: new_uuid
coalesce((SELECT n.id FROM new_uuids n WHERE n.former = t.partition_id), t.partition_id)

-- name: insert
INSERT INTO queen.%1$s (%2$s) SELECT %3$s FROM in_%1$s t;

-- name: resume_clocks
-- A lease keeps the time that it had left in the snapshot. Primary key of cursors.
UPDATE queen.cursors SET lease_until = clock_timestamp() + (lease_until - to_timestamp(? / 1000000.0))
WHERE lease_until IS NOT NULL AND partition_id IN (SELECT id FROM new_partitions);
-- The next term stamps messages and versions above all those of the former cell.
UPDATE queen.safe_time SET told_micros = greatest(told_micros, ?);

-- name: resume_open_messages
-- The lease of an open message keeps the time that it had left in the snapshot, too. Primary key.
UPDATE queen.open_messages
SET due_at_micros = due_at_micros + greatest(0, (extract(epoch FROM clock_timestamp()) * 1000000)::bigint - ?)
WHERE leased AND partition_id IN (SELECT id FROM new_partitions);
