-- A partition's newest deferred message with a key: one step of open_messages_deferred_key for each group.
SELECT found.*
FROM unnest(?::bigint[]) AS asked (group_id),
LATERAL (
  SELECT message_offset, created_at_micros, frame
  FROM queen.open_messages
  WHERE partition_id = ? AND group_id = asked.group_id AND key_high = ? AND key_low = ?
    AND deferred_until_micros IS NOT NULL AND frame IS NOT NULL
  ORDER BY message_offset DESC
  LIMIT 1) found
ORDER BY found.message_offset DESC
LIMIT 1
