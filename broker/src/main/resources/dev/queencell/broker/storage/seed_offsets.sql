-- Where a group starts that wants messages from an instant on: one row for each given partition that has such a
-- message. Time grows with the offset, so each partition gets a binary search in the segments' primary key. Each step
-- visits the index of every slot, so the last 16 offsets are one step. A paged-out partition's row has its end. Small
-- paged-out partitions without expired rows need no search, and share one visit of each index.
WITH RECURSIVE given AS (
  SELECT id, first_offset, next_offset, paged_epoch,
    paged_epoch IS NOT NULL AND first_offset = 0 AND next_offset <= 16 AS is_small
  FROM queen.partitions
  WHERE id = ANY (?1::bigint[])
), search (partition_id, low, high, found) AS (
  SELECT p.id, p.first_offset,
    CASE WHEN p.paged_epoch IS NULL THEN (SELECT max(base_offset) FROM queen.segments WHERE partition_id = p.id)
      ELSE p.next_offset - 1 END,
    NULL::bigint
  FROM given p
  WHERE NOT is_small
  UNION ALL
  SELECT partition_id,
    CASE WHEN s.is_since THEN low ELSE middle + 1 END,
    CASE WHEN s.is_since THEN s.base_offset - 1 ELSE high END,
    CASE WHEN s.is_since THEN s.base_offset ELSE found END
  FROM search
  CROSS JOIN LATERAL (SELECT low + (high - low) / 2 AS middle) m
  LEFT JOIN LATERAL (
    SELECT base_offset, created_at_micros >= ?2 AS is_since
    FROM queen.segments
    WHERE partition_id = search.partition_id AND base_offset BETWEEN low AND middle
    ORDER BY base_offset DESC
    LIMIT 1
  ) s ON true
  WHERE high - low >= 16
)
SELECT partition_id, coalesce(s.base_offset, found) AS base_offset
FROM search
LEFT JOIN LATERAL (
  -- Adding 0 stops the planner from using the index on created_at_micros.
  SELECT base_offset FROM queen.segments
  WHERE partition_id = search.partition_id AND base_offset BETWEEN low AND high AND created_at_micros + 0 >= ?2
  ORDER BY base_offset
  LIMIT 1
) s ON true
WHERE high - low < 16 AND coalesce(s.base_offset, found) IS NOT NULL
UNION ALL
SELECT partition_id, min(base_offset)
FROM queen.segments
WHERE partition_id = ANY (ARRAY(SELECT id FROM given WHERE is_small)) AND created_at_micros + 0 >= ?2
GROUP BY partition_id
