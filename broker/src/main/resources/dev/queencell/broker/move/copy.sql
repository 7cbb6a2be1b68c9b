-- name: hold_slots
-- TRUNCATE would take rows from under a snapshot. Writers don't wait for this lock.
LOCK %s IN ACCESS SHARE MODE;

-- name: out
COPY (SELECT %2$s FROM queen.%1$s t WHERE %3$s) TO STDOUT (FORMAT binary)

-- name: take_snapshot
-- A transaction's snapshot is taken by its first query.
SELECT 1;

-- name: out_of_log
COPY (SELECT %1$s FROM (%2$s) t) TO STDOUT (FORMAT binary)

-- name: stage
CREATE TEMPORARY TABLE in_%1$s ON COMMIT DROP AS SELECT %2$s FROM queen.%1$s WITH NO DATA;

-- name: in
COPY %s (%s) FROM STDIN (FORMAT binary)

-- name: analyze
ANALYZE in_%s;

-- name: count_unplaced
-- The staged partitions without a placeholder. The unique index on queue and name.
SELECT count(*) FROM in_partitions i
WHERE NOT EXISTS (SELECT FROM queen.partitions WHERE queue_id = -?::bigint AND name = i.id::text OFFSET 0);

-- name: place
-- The numbers of the staged partitions in this cell; those without a placeholder get one. The same index.
CREATE TEMPORARY TABLE new_partitions (former bigint PRIMARY KEY, id bigint NOT NULL) ON COMMIT DROP;
WITH known AS MATERIALIZED (
  SELECT i.id AS former, (SELECT id FROM queen.partitions WHERE queue_id = -?1::bigint AND name = i.id::text) AS id
  FROM in_partitions i
), added AS (
  INSERT INTO queen.partitions (id, queue_id, name, created_at_micros)
  SELECT ?2 + row_number() OVER (ORDER BY former), -?1::bigint, former::text, 0 FROM known WHERE id IS NULL
  RETURNING name::bigint, id
)
INSERT INTO new_partitions SELECT * FROM known WHERE id IS NOT NULL UNION ALL SELECT * FROM added;
ANALYZE new_partitions;

-- name: placed
SELECT former, id FROM new_partitions ORDER BY former;

-- name: drop_placeholders
-- Primary key. The placeholders that remain are those of partitions that were deleted during the move.
DELETE FROM queen.partitions WHERE id = ANY (ARRAY(SELECT id FROM new_partitions));
INSERT INTO queen.queue_reclaims (queue_id) VALUES (-?::bigint) ON CONFLICT DO NOTHING;

-- name: number
-- The numbers of queues or groups in this cell.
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
  SELECT n.former, later.*
  FROM in_partitions c JOIN new_partitions n ON n.former = c.id, LATERAL (
    SELECT max(base_offset + message_count) AS next_offset, count(*) AS segments, sum(octet_length(frames)) AS bytes,
      min(created_at_micros) AS oldest, max(created_at_micros) AS newest
    FROM queen.segments_0 WHERE partition_id = n.id AND base_offset >= c.next_offset) later
) s
WHERE s.former = p.id AND s.segments > 0;
-- Segments that were copied ahead may have expired since. Primary key.
UPDATE in_partitions p SET sweep_due = true
FROM new_partitions n
WHERE n.former = p.id
  AND (SELECT base_offset FROM queen.segments_0 WHERE partition_id = n.id ORDER BY base_offset LIMIT 1) < p.first_offset;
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

-- name: resume_leases
-- A lease keeps the time that it had left in the snapshot. Primary keys.
UPDATE queen.cursors SET lease_until = lease_until + ?1::bigint * interval '1 microsecond'
WHERE lease_until IS NOT NULL AND partition_id IN (SELECT id FROM new_partitions);
UPDATE queen.open_messages SET due_at_micros = due_at_micros + ?1::bigint
WHERE leased AND partition_id IN (SELECT id FROM new_partitions);

-- name: shift
UPDATE in_%1$s t SET (%2$s) = ROW(%3$s);

-- name: note_shift
-- Message ids and SQS sequence numbers keep the times of the source; see QueueOptions.TimeShift.
UPDATE in_queues SET options = options || jsonb_build_object('timeShift', jsonb_build_object(
  'totalMicros', coalesce((options #>> '{timeShift,totalMicros}')::bigint, 0) + ?1::bigint, 'latestMicros', ?1::bigint))
WHERE ?1::bigint <> 0;

-- name: fit_entries
-- This cell's outages did not concern the entries, so what Entry.dueOn will add for them is taken off. A schedule is
-- due by this cell's wall clock. If the source's wall clock disagrees, it is due at once, and the writer plans it again.
UPDATE in_entries
SET due_at_micros = CASE WHEN kind = 'timer' AND strpos(attributes, '"schedule":{') > 0 THEN (
    SELECT CASE WHEN abs(wall + ?2 - due_at_micros) <= ?3 THEN wall + ?2 ELSE least(due_at_micros, ?1) END
    FROM CAST(substring(attributes FROM '[{,]"deliverAtMicros":([0-9]+)') AS bigint) wall)
  ELSE due_at_micros - (?4::bigint[])[width_bucket(updated_at_micros, ?5::bigint[])] END
WHERE kind IN ('kv', 'timer', 'sqs') AND due_at_micros IS NOT NULL;

-- name: resume_clocks
-- A later term, too, stamps messages and versions above all those of the former cell.
UPDATE queen.safe_time SET told_micros = greatest(told_micros, ?), version_lead = greatest(version_lead, ?);

-- name: find_queues
-- The numbers that the staged queues have got in this cell. A queue that was deleted and made anew is another one.
-- The unique index on tenant and name.
CREATE TEMPORARY TABLE new_queues (former bigint PRIMARY KEY, id bigint NOT NULL) ON COMMIT DROP;
INSERT INTO new_queues
SELECT i.id, q.id FROM in_queues i JOIN queen.queues q USING (tenant, name, created_at)
WHERE q.tenant = current_setting('queen.tenant')::uuid;
ANALYZE new_queues;

-- name: found_queues
SELECT former FROM new_queues ORDER BY id;

-- name: index_history
CREATE INDEX ON in_%s (queue_id, minute);

-- name: add_history
-- Some queues' rows of a range of minutes, by that index. The last argument adds them to their table.
WITH due (%2$s) AS (
  SELECT %3$s FROM in_%1$s t WHERE t.queue_id = ANY (?::bigint[]) AND t.minute >= ? AND t.minute < ?)
%4$s

-- name: give_way
-- The wait for a lock is shorter than deadlock_timeout, so a deadlock never ends the writer's commit.
SET LOCAL lock_timeout = '100ms';

-- name: hold_queues
-- Keeps the queues from being deleted until the commit, and counts those that are left. Primary key.
SELECT count(*) FROM (SELECT FROM queen.queues WHERE id = ANY (ARRAY(SELECT id FROM new_queues)) FOR KEY SHARE) held;
