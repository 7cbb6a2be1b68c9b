-- The oldest segments of some partitions without their frames, to find where the retained messages begin. By primary
-- key, a bounded number for each, and only in buckets that their queues have written.
SELECT p.id, s.base_offset + s.message_count AS end_offset, s.created_at_micros, s.bytes
FROM unnest(?::bigint[], ?::bigint[], ?::smallint[], ?::smallint[]) AS p (id, first_offset, bucket_min, bucket_max)
CROSS JOIN LATERAL (
  SELECT base_offset, message_count, created_at_micros, octet_length(frames) AS bytes
  FROM queen.segments
  WHERE partition_id = p.id AND (bucket = 0 OR bucket BETWEEN p.bucket_min AND p.bucket_max) AND base_offset >= p.first_offset
  ORDER BY base_offset
  LIMIT ?
) s
ORDER BY p.id, s.base_offset
