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
-- Assigns ids to the staged partitions; those without a placeholder get one. The same index. The ids on the wire are
-- made as in PartitionId, and are null in a copy without queues.
WITH known AS MATERIALIZED (
  SELECT i.id AS former, queue_id AS former_queue, (SELECT id FROM new_queues WHERE former = i.queue_id) AS queue,
         (SELECT id FROM queen.partitions WHERE queue_id = -?1::bigint AND name = i.id::text) AS placed
  FROM in_partitions i
), numbered AS (
  SELECT *, coalesce(placed, ?2 + count(*) FILTER (WHERE placed IS NULL) OVER (ORDER BY former)) AS id FROM known
), added AS (
  INSERT INTO queen.partitions (id, queue_id, name, created_at_micros)
  SELECT id, -?1::bigint, former::text, 0 FROM numbered WHERE placed IS NULL
)
INSERT INTO new_partitions
SELECT former, id, (lpad(to_hex(former_queue), 12, '0') || '80008' || lpad(to_hex(former), 15, '0'))::uuid,
       (lpad(to_hex(queue), 12, '0') || '80008' || lpad(to_hex(id), 15, '0'))::uuid
FROM numbered
RETURNING former, id;

-- name: drop_placeholders
-- Primary key.
DELETE FROM queen.partitions WHERE id = ANY (?::bigint[]);

-- name: number
-- The ids of queues or groups in this cell.
INSERT INTO new_%1$s SELECT id, ? + row_number() OVER (ORDER BY id) FROM in_%1$s;

-- name: new_number
coalesce((SELECT n.id FROM new_%s n WHERE n.former = t.%s), 0)

-- name: new_tenant
current_setting('queen.tenant')::uuid

-- name: new_uuid
coalesce((SELECT n.uuid FROM new_partitions n
          WHERE n.former = ('x' || right(replace(t.partition_id::text, '-', ''), 15))::bit(60)::bigint
            AND n.former_uuid = t.partition_id), t.partition_id)

-- name: insert
INSERT INTO queen.%1$s (%2$s) SELECT %3$s FROM in_%1$s t;

-- name: resume_leases
-- A lease keeps the time that it had left in the snapshot. Primary keys.
UPDATE queen.cursors SET lease_until = lease_until + ?1::bigint * interval '1 microsecond'
WHERE lease_until IS NOT NULL AND partition_id = ANY (?2::bigint[]);
UPDATE queen.open_messages SET due_at_micros = due_at_micros + ?1::bigint
WHERE leased AND partition_id = ANY (?2::bigint[]);

-- name: shift
UPDATE in_%1$s t SET (%2$s) = ROW(%3$s);

-- name: note_shift
-- Message ids and SQS sequence numbers keep the times of the source; see QueueOptions.TimeShift.
UPDATE in_queues SET options = options || jsonb_build_object('timeShift', jsonb_build_object(
  'totalMicros', coalesce((options #>> '{timeShift,totalMicros}')::bigint, 0) + ?1::bigint, 'latestMicros', ?1::bigint))
WHERE ?1::bigint <> 0;

-- name: fit_entries
-- This cell's outages did not affect the entries, so what Entry.dueOn will add for them is subtracted. A schedule is
-- due by this cell's wall clock. If the source's wall clock disagrees, it is due at once, and the writer plans it
-- again.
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
-- The ids that the staged queues have in this cell. A queue that was deleted and recreated is another one. The unique
-- index on tenant and name.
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

-- name: begin
-- The ids of queues, groups and partitions in this cell, with the partitions' ids on the wire; and the partitions that
-- have a lease or an open message.
CREATE TEMPORARY TABLE new_queues (former bigint PRIMARY KEY, id bigint NOT NULL) ON COMMIT DROP;
CREATE TEMPORARY TABLE new_groups (former bigint PRIMARY KEY, id bigint NOT NULL) ON COMMIT DROP;
CREATE TEMPORARY TABLE new_partitions (former bigint PRIMARY KEY, id bigint NOT NULL, former_uuid uuid, uuid uuid) ON COMMIT DROP;
CREATE TEMPORARY TABLE busy_partitions (id bigint PRIMARY KEY) ON COMMIT DROP;

-- name: unstage
TRUNCATE in_%s;

-- name: abandon_placeholders
-- The placeholders that remain are those of partitions that were deleted during the move.
INSERT INTO queen.queue_reclaims (queue_id) VALUES (-?::bigint) ON CONFLICT DO NOTHING;

-- name: adjust_partitions
-- This cell's checkpoint does not cover the arriving segments, so their partitions' rows must count all of them.
-- Segments that were copied ahead may have expired since. Primary keys.
UPDATE in_partitions p
SET (next_offset, segment_count, retained_bytes, newest_at_micros, oldest_at_micros) = (
      SELECT coalesce(max(base_offset + message_count), p.next_offset), least(p.segment_count + count(*), 2147483647),
             p.retained_bytes + coalesce(sum(octet_length(frames)), 0), coalesce(max(s.created_at_micros), p.newest_at_micros),
             coalesce(min(s.created_at_micros) FILTER (WHERE p.first_offset >= p.next_offset), p.oldest_at_micros)
      FROM queen.segments_0 s
      WHERE partition_id = (SELECT id FROM new_partitions WHERE former = p.id) AND base_offset >= p.next_offset),
    sweep_due = sweep_due OR EXISTS (
      SELECT FROM queen.segments_0
      WHERE partition_id = (SELECT id FROM new_partitions WHERE former = p.id) AND base_offset < p.first_offset);

-- name: keep_former_ids
-- Records the staged partitions with a lease or an open message, and keeps the former ids of all, or of those that are
-- not paged out. Primary keys.
WITH page AS (
  SELECT n.*, EXISTS (SELECT FROM queen.cursors WHERE partition_id = n.id AND lease_until IS NOT NULL OFFSET 0)
              OR EXISTS (SELECT FROM queen.open_messages WHERE partition_id = n.id OFFSET 0) AS busy
  FROM new_partitions n WHERE former = ANY (ARRAY(SELECT id FROM in_partitions))
), noted AS (
  INSERT INTO busy_partitions SELECT id FROM page WHERE busy
)
INSERT INTO queen.former_partitions (tenant, former_id, partition_id, expires_at)
SELECT current_setting('queen.tenant')::uuid, former_uuid, uuid, now() + interval '7 days' FROM page
WHERE ? OR former IN (SELECT id FROM in_partitions WHERE paged_epoch IS NULL);

-- name: adjust_groups
-- A deleted group leaves its rows for a while.
DELETE FROM in_%s t WHERE group_id IS NOT NULL AND NOT EXISTS (SELECT FROM new_groups WHERE former = t.group_id OFFSET 0);

-- name: adjust_streams
-- The space of stream state is the id of its partition; a deleted partition leaves its state for a while.
UPDATE in_%1$s e SET space = (SELECT id::text FROM new_partitions WHERE former = e.space::bigint) WHERE kind = 'stream';
DELETE FROM in_%1$s WHERE space IS NULL;

-- name: next_busy
SELECT id FROM busy_partitions WHERE id > ? ORDER BY id LIMIT 2000;
