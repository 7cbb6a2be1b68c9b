-- Segments in a range of offsets, newest first; by primary key range. Stops at a number of rows and after the segment
-- that exceeds a number of bytes (sizes need no read of the frames). Reads only buckets that its queue has written.
SELECT base_offset, message_count, codec, created_at_micros, frames
FROM (
  SELECT base_offset, message_count, codec, created_at_micros, frames,
    sum(octet_length(frames)) OVER (ORDER BY base_offset DESC) - octet_length(frames) AS bytes_before
  FROM queen.segments
  WHERE partition_id = ? AND (bucket = 0 OR bucket BETWEEN ? AND ?) AND base_offset >= ? AND base_offset < ?
  ORDER BY base_offset DESC
  LIMIT ?
) s
WHERE bytes_before < ?
ORDER BY base_offset DESC
