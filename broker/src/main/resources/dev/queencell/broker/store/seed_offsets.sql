-- Where a group starts that wants messages from an instant on: one answer for each given partition that has such
-- a message. Time grows with the offset, so each partition gets a binary search in the segments' primary key.
WITH RECURSIVE search (partition_id, low, high, found) AS (
  SELECT p.id, p.first_offset, (SELECT max(base_offset) FROM queen.segments WHERE partition_id = p.id), NULL::bigint
  FROM queen.partitions p
  WHERE p.id = ANY (?::bigint[])
  UNION ALL
  SELECT partition_id,
    CASE WHEN s.is_since THEN low ELSE middle + 1 END,
    CASE WHEN s.is_since THEN s.base_offset - 1 ELSE high END,
    CASE WHEN s.is_since THEN s.base_offset END
  FROM search
  CROSS JOIN LATERAL (SELECT low + (high - low) / 2 AS middle) m
  LEFT JOIN LATERAL (
    SELECT base_offset, created_at_micros >= ? AS is_since
    FROM queen.segments
    WHERE partition_id = search.partition_id AND base_offset BETWEEN low AND middle
    ORDER BY base_offset DESC
    LIMIT 1
  ) s ON true
  WHERE low <= high
)
SELECT partition_id, min(found) AS base_offset FROM search WHERE found IS NOT NULL GROUP BY partition_id
