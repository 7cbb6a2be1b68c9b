-- name: by_time
-- Two ranges of open_messages_deferred_due: the rows that are due after a position, and the first row that is not due.
SELECT * FROM (
  (SELECT partition_id, group_id, message_offset, key_high, key_low, created_at_micros, opened_at_micros, lease_high,
     lease_low, leased, leased_at_micros, due_at_micros, deliveries, failures, first_delivered_micros,
     unanswered, lease_size, alone,
     coalesce(octet_length(frame), 0) AS copy_bytes, deferred_until_micros IS NOT NULL AS deferred
   FROM queen.open_messages
   WHERE partition_id = ?1 AND group_id = ?2 AND (deferred_until_micros, message_offset) > (?3, ?4)
     AND deferred_until_micros <= ?5
   ORDER BY deferred_until_micros, message_offset LIMIT ?6)
  UNION ALL
  (SELECT partition_id, group_id, message_offset, key_high, key_low, created_at_micros, opened_at_micros, lease_high,
     lease_low, leased, leased_at_micros, due_at_micros, deliveries, failures, first_delivered_micros,
     unanswered, lease_size, alone,
     coalesce(octet_length(frame), 0) AS copy_bytes, deferred_until_micros IS NOT NULL AS deferred
   FROM queen.open_messages
   WHERE partition_id = ?1 AND group_id = ?2 AND deferred_until_micros > ?5
   ORDER BY deferred_until_micros, message_offset LIMIT 1)) found
ORDER BY due_at_micros, message_offset

-- name: by_offsets
-- One step of the primary key for each offset.
SELECT found.* FROM unnest(?3::bigint[]) AS asked (id),
LATERAL (
  SELECT partition_id, group_id, message_offset, key_high, key_low, created_at_micros, opened_at_micros, lease_high,
    lease_low, leased, leased_at_micros, due_at_micros, deliveries, failures, first_delivered_micros,
    unanswered, lease_size, alone,
    coalesce(octet_length(frame), 0) AS copy_bytes, deferred_until_micros IS NOT NULL AS deferred
  FROM queen.open_messages
  WHERE partition_id = ?1 AND group_id = ?2 AND message_offset = asked.id
  ORDER BY generation DESC LIMIT 1) found
ORDER BY found.message_offset

-- name: copies
-- One step of the primary key for each offset.
SELECT found.* FROM unnest(?3::bigint[]) AS asked (id),
LATERAL (
  SELECT message_offset, created_at_micros, frame
  FROM queen.open_messages
  WHERE partition_id = ?1 AND group_id = ?2 AND message_offset = asked.id
  ORDER BY generation DESC LIMIT 1) found
WHERE found.frame IS NOT NULL
ORDER BY found.message_offset

-- name: by_keys
-- A range of open_messages_deferred_key for each key.
SELECT found.* FROM unnest(?3::bigint[], ?4::bigint[]) AS asked (high, low),
LATERAL (
  SELECT partition_id, group_id, message_offset, key_high, key_low, created_at_micros, opened_at_micros, lease_high,
    lease_low, leased, leased_at_micros, due_at_micros, deliveries, failures, first_delivered_micros,
    unanswered, lease_size, alone,
    coalesce(octet_length(frame), 0) AS copy_bytes, deferred_until_micros IS NOT NULL AS deferred
  FROM queen.open_messages
  WHERE partition_id = ?1 AND group_id = ?2 AND key_high = asked.high AND key_low = asked.low
    AND deferred_until_micros IS NOT NULL
  ORDER BY message_offset LIMIT 1) found
ORDER BY found.message_offset

-- name: by_keys_in
-- A range of the primary key for each run of offloaded messages, whose keys have no index.
SELECT * FROM (
  SELECT DISTINCT ON (key_high, key_low) ranged.* FROM unnest(?5::bigint[], ?6::bigint[]) AS run (first, last),
  LATERAL (
    SELECT partition_id, group_id, message_offset, key_high, key_low, created_at_micros, opened_at_micros, lease_high,
      lease_low, leased, leased_at_micros, due_at_micros, deliveries, failures, first_delivered_micros,
      unanswered, lease_size, alone,
      coalesce(octet_length(frame), 0) AS copy_bytes, deferred_until_micros IS NOT NULL AS deferred
    FROM queen.open_messages
    WHERE partition_id = ?1 AND group_id = ?2 AND message_offset BETWEEN run.first AND run.last
    OFFSET 0) ranged
  -- IS TRUE makes the keys a hashed subplan, whatever the planner believes of their number.
  WHERE ((key_high, key_low) IN (SELECT unnest(?3::bigint[]), unnest(?4::bigint[]))) IS TRUE
  ORDER BY key_high, key_low, message_offset) found
ORDER BY message_offset
