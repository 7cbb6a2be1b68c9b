-- For each of some messages the segment that holds it, or with a group that group's copy; a probe of a primary key
-- each. frames is null where neither is left. Stops behind the row that passes a number of bytes (sizes are known
-- without reading).
SELECT base_offset, message_count, codec, created_at_micros, frames
FROM (
  SELECT n.place, s.*,
    sum(octet_length(frames)) OVER (ORDER BY n.place ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
  FROM unnest(?::bigint[], ?::bigint[], ?::bigint[]) WITH ORDINALITY AS n (partition_id, wanted, group_id, place)
  LEFT JOIN LATERAL (
    (SELECT base_offset, message_count, codec, created_at_micros, frames
      FROM queen.segments
      WHERE n.group_id = 0 AND partition_id = n.partition_id AND base_offset <= n.wanted
      ORDER BY base_offset DESC
      LIMIT 1)
    UNION ALL
    (SELECT message_offset, 1, 0::smallint, created_at_micros, frame
      FROM queen.open_messages
      WHERE n.group_id <> 0 AND partition_id = n.partition_id AND group_id = n.group_id AND message_offset = n.wanted
      LIMIT 1)
  ) s ON s.base_offset + s.message_count > n.wanted
) found
WHERE coalesce(bytes_before, 0) < ?
ORDER BY place
