-- name: delete
-- By primary key, like all statements here. ANY keeps the planner from a sequential scan of a table that it believes to
-- be tiny.
DELETE FROM queen.open_messages o
USING (SELECT unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[])) AS n (partition_id, group_id, message_offset)
WHERE o.partition_id = ANY (ARRAY[n.partition_id]) AND o.group_id = n.group_id AND o.message_offset = n.message_offset

-- name: insert
-- Saves each delivery a lookup, so the primary key rejects a duplicate only of a row in its first generation.
INSERT INTO queen.open_messages (partition_id, group_id, message_offset, lease_high, lease_low, leased,
  leased_at_micros, due_at_micros, deliveries, failures, first_delivered_micros, deferred_until_micros,
  unanswered, lease_size, alone, key_high, key_low, created_at_micros, opened_at_micros)
SELECT unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[]),
  unnest(?::boolean[]), unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::integer[]), unnest(?::integer[]),
  unnest(?::bigint[]), nullif(unnest(?::bigint[]), 0), unnest(?::integer[]), unnest(?::integer[]), unnest(?::boolean[]),
  unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[])

-- name: update
-- Reads the primary key backwards to each row's newest version.
UPDATE queen.open_messages o
SET lease_high = n.lease_high, lease_low = n.lease_low, leased = n.leased, leased_at_micros = n.leased_at_micros,
  due_at_micros = n.due_at_micros, deliveries = n.deliveries, failures = n.failures,
  first_delivered_micros = n.first_delivered_micros, deferred_until_micros = nullif(n.deferred_until_micros, 0),
  unanswered = n.unanswered, lease_size = n.lease_size, alone = n.alone,
  generation = queen.next_generation(o.generation, o.ctid)
FROM (
  SELECT unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[]),
    unnest(?::boolean[]), unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::integer[]), unnest(?::integer[]),
    unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::integer[]), unnest(?::integer[]), unnest(?::boolean[])
) AS n (partition_id, group_id, message_offset, lease_high, lease_low, leased, leased_at_micros, due_at_micros,
  deliveries, failures, first_delivered_micros, deferred_until_micros, unanswered, lease_size, alone)
WHERE o.ctid = (
  SELECT ctid FROM queen.open_messages
  WHERE partition_id = n.partition_id AND group_id = n.group_id AND message_offset = n.message_offset
  ORDER BY generation DESC LIMIT 1)

-- name: copy
UPDATE queen.open_messages o SET frame = n.frame
FROM (
  SELECT unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bytea[])
) AS n (partition_id, group_id, message_offset, frame)
WHERE o.partition_id = ANY (ARRAY[n.partition_id]) AND o.group_id = n.group_id AND o.message_offset = n.message_offset

-- name: rates
-- A statement of its own, so that cursors without a rate pay nothing for the column.
UPDATE queen.cursors c SET rate_log = n.rate_log
FROM (SELECT unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::bytea[])) AS n (partition_id, group_id, rate_log)
WHERE c.ctid = (
  SELECT ctid FROM queen.cursors WHERE partition_id = n.partition_id AND group_id = n.group_id
  ORDER BY generation DESC LIMIT 1)

-- name: retries
-- Likewise, cursors without failures pay nothing for these columns.
UPDATE queen.cursors c SET unanswered = n.unanswered, singly_up_to = n.singly_up_to,
  singly_after_failure = n.singly_after_failure, retry_at_micros = n.retry_at_micros
FROM (
  SELECT unnest(?::bigint[]), unnest(?::bigint[]), unnest(?::integer[]), unnest(?::bigint[]), unnest(?::boolean[]),
    unnest(?::bigint[])
) AS n (partition_id, group_id, unanswered, singly_up_to, singly_after_failure, retry_at_micros)
WHERE c.ctid = (
  SELECT ctid FROM queen.cursors WHERE partition_id = n.partition_id AND group_id = n.group_id
  ORDER BY generation DESC LIMIT 1)
