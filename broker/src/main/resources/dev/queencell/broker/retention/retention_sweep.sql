-- Deletes rows of bucket 0 below the first offsets of their partitions; a bounded number, by primary key. Nobody
-- reads them any more, so that it matters to nobody when it happens, or whether twice.
DELETE FROM queen.segments_0
WHERE ctid = ANY (ARRAY(
  SELECT s.ctid
  FROM unnest(?::bigint[], ?::bigint[]) AS p (id, first_offset)
  CROSS JOIN LATERAL (
    SELECT ctid FROM queen.segments_0
    WHERE partition_id = p.id AND base_offset < p.first_offset
    ORDER BY base_offset
    LIMIT ?
  ) s
  LIMIT ?
))
