-- For each of some partitions its next segments below an offset, newest first, by primary key; frames are not read.
SELECT a.partition_id, s.base_offset, s.message_count, s.created_at_micros
FROM unnest(?::bigint[], ?::bigint[], ?::bigint[]) AS a (partition_id, below_offset, segments_max)
CROSS JOIN LATERAL (
  SELECT base_offset, message_count, created_at_micros
  FROM queen.segments
  WHERE partition_id = a.partition_id AND base_offset < a.below_offset
  ORDER BY base_offset DESC
  LIMIT a.segments_max
) s
