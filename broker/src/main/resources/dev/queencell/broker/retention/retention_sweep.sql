-- Deletes rows of a slot below the first offsets of their partitions; a bounded number, by primary key. These rows are
-- never read again, so the deletion may be late or repeated. Deleting a value can write its size in WAL, so the
-- statement ends after 2 MiB. Returns the rows, or the bound if the bytes have ended it.
WITH dead AS (
  SELECT s.ctid, sum(s.bytes) OVER (ROWS UNBOUNDED PRECEDING) - s.bytes < 2097152 AS goes
  FROM unnest(?::bigint[], ?::bigint[]) AS p (id, first_offset)
  CROSS JOIN LATERAL (
    SELECT ctid, octet_length(frames) AS bytes FROM queen.segments_%1$d
    WHERE partition_id = p.id AND base_offset < p.first_offset
    ORDER BY base_offset
    LIMIT ?
  ) s
  LIMIT ?
), gone AS (
  DELETE FROM queen.segments_%1$d WHERE ctid = ANY (ARRAY(SELECT ctid FROM dead WHERE goes))
)
SELECT CASE WHEN bool_or(NOT goes) THEN ? ELSE count(*) END FROM dead
