-- Segments that hold the offsets from a given one on, in order, by primary key range; the first may begin before. Stops
-- at a number of rows and after the segment that exceeds a number of bytes (sizes need no read of the frames). Reads
-- only buckets that its queue has written.
SELECT base_offset, message_count, codec, created_at_micros, frames
FROM (
  SELECT base_offset, message_count, codec, created_at_micros, frames,
    sum(octet_length(frames)) OVER (ORDER BY base_offset) - octet_length(frames) AS bytes_before
  FROM queen.segments
  WHERE partition_id = ?1
    AND (bucket = 0 OR bucket BETWEEN ?2 AND ?3)
    AND base_offset >= coalesce(
      (SELECT max(base_offset) FROM queen.segments
        WHERE partition_id = ?1 AND (bucket = 0 OR bucket BETWEEN ?2 AND ?3) AND base_offset <= ?4), 0)
    AND base_offset < ?5
  ORDER BY base_offset
  LIMIT ?6
) s
WHERE bytes_before < ?7
ORDER BY base_offset
