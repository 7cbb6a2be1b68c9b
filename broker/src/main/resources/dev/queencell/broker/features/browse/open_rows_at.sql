-- The delivery state of one open message for some groups: one step of the primary key for each.
SELECT found.*
FROM unnest(?::bigint[]) AS asked (group_id),
LATERAL (
  SELECT group_id, leased, deliveries, first_delivered_micros, due_at_micros
  FROM queen.open_messages
  WHERE partition_id = ? AND group_id = asked.group_id AND message_offset = ?
  ORDER BY generation DESC
  LIMIT 1) found
