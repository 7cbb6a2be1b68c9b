-- For each of some messages the segment that holds it, or with a group that group's copy; a probe of a primary key
-- each. One likely bucket is tried first, which spares the probes of all others. frames is null where neither is left.
-- Stops after the row that exceeds a number of bytes (sizes need no read of the frames).
SELECT base_offset, message_count, codec, created_at_micros, frames, bucket
FROM (
  SELECT n.place, s.*,
    sum(octet_length(frames)) OVER (ORDER BY n.place ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
  FROM unnest(?1::bigint[], ?2::bigint[], ?3::bigint[]) WITH ORDINALITY AS n (partition_id, wanted, group_id, place)
  LEFT JOIN LATERAL (
    (SELECT base_offset, message_count, codec, created_at_micros, frames, bucket
      FROM queen.segments
      WHERE n.group_id = 0 AND partition_id = n.partition_id AND base_offset = n.wanted AND bucket = ?5
      LIMIT 1)
    UNION ALL
    (SELECT base_offset, message_count, codec, created_at_micros, frames, bucket
      FROM queen.segments
      WHERE n.group_id = 0 AND partition_id = n.partition_id AND base_offset <= n.wanted
      ORDER BY base_offset DESC
      LIMIT 1)
    UNION ALL
    (SELECT message_offset, 1, 0::smallint, created_at_micros, frame, 0::smallint
      FROM queen.open_messages
      WHERE n.group_id <> 0 AND partition_id = n.partition_id AND group_id = n.group_id AND message_offset = n.wanted
      LIMIT 1)
    LIMIT 1
  ) s ON s.base_offset + s.message_count > n.wanted
) found
WHERE coalesce(bytes_before, 0) < ?4
ORDER BY place
